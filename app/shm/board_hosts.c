/* Events between hosts. They come late, or not at all, so none of them makes a partition leased,
 * and offsets decide whether one is still news. */
#include "shm/board_hosts.h"

#include "base/clock.h"
#include "log/job_id.h"
#include "shm/board_tables.h"

static bool list_has_taken(const struct board_visit *v, const struct board_list *list,
                           const struct uuid *partition)
{
    const struct board_entry *e = board_entry_find(v, list, partition);
    if (e != NULL)
        return e->state != ENTRY_READY && !e->more;
    /* A list with a backlog may have had no room for it. */
    return board_list_serves(list) && list->queues[ENTRY_READY].length == 0;
}

void board_find_takers(struct shm *shm, struct board_event *push)
{
    struct board_visit v = board_enter(shm, push->key.queue);
    const struct board_list *l = board_list_at(&v, *board_list_bucket(&v, push->key.queue));
    for (; l != NULL && push->taker_count < BOARD_TAKERS_MAX; l = board_list_at(&v, l->next))
        if (l->key.queue == push->key.queue && list_has_taken(&v, l, &push->partition))
            push->takers[push->taker_count++] = l->key.group;
    board_leave(&v);
}

static void list_heard_push(struct shm *shm, const struct board_visit *v, struct board_list *list,
                            const struct board_event *push)
{
    const struct board_entry *e = board_entry_find(v, list, &push->partition);
    bool taken = false;
    for (size_t i = 0; i < push->taker_count; i++)
        taken |= push->takers[i] == list->key.group;
    if (e != NULL && e->state == ENTRY_LEASED) {
        if (push->last <= e->last)
            return;
        list->ended = clock_mono_us(); /* its ack may have gone to that host */
    }
    /* If the partition is held here, the other host's claim gets nothing. */
    if (!taken || (e != NULL && e->state != ENTRY_GONE && !job_id_is(&push->partition)))
        board_list_pushed(shm, v, list, &push->partition, push->last, 0); /* hints have no count */
}

static bool list_heard_release(const struct board_visit *v, struct board_list *list,
                               const struct board_event *release)
{
    struct board_entry *e = board_entry_find(v, list, &release->partition);
    if (list->closed)
        board_list_stir(list);
    if (e == NULL)
        return false;
    bool consumed = e->last >= 0 && e->last <= release->last;
    if (e->state == ENTRY_CLAIMED)
        e->more |= !consumed;
    else if (consumed)
        board_entry_done(v, e);
    else if (e->more && e->state != ENTRY_READY)
        return board_list_released(v, list, &release->partition, false);
    else if (e->state == ENTRY_LEASED) /* probably a later lease; a push there makes sure */
        list->ended = clock_mono_us();
    return false;
}

bool board_heard(struct shm *shm, const struct board_event *event)
{
    bool left = false;
    struct board_visit v = board_enter(shm, event->key.queue);
    struct board_list *l = board_list_at(&v, *board_list_bucket(&v, event->key.queue)), *next;
    for (; l != NULL; l = next) {
        next = board_list_at(&v, l->next);
        if (l->key.queue != event->key.queue)
            continue;
        if (event->key.group == 0)
            list_heard_push(shm, &v, l, event);
        else if (event->key.group == l->key.group)
            left = list_heard_release(&v, l, event);
    }
    board_leave(&v);
    return left;
}

int64_t board_lease_end(struct shm *shm, struct board_key key, const struct uuid *partition)
{
    struct board_visit v = board_enter(shm, key.queue);
    const struct board_list *list = board_list_find(&v, key);
    const struct board_entry *e = list == NULL ? NULL : board_entry_find(&v, list, partition);
    int64_t last = e != NULL && e->state == ENTRY_LEASED ? e->last : -1;
    board_leave(&v);
    return last;
}

static void list_lease_was_last(const struct board_visit *v, struct board_list *list,
                                const struct uuid *partition, int64_t batch_end)
{
    struct board_entry *e = board_entry_find(v, list, partition);
    if (e == NULL)
        e = board_entry_new(v, list, partition, ENTRY_GONE);
    if (e == NULL || e->state == ENTRY_CLAIMED || e->last > batch_end)
        return;
    board_entry_move(v, e, ENTRY_LEASED, false);
    e->last = batch_end;
    e->more = false;
}

void board_lease_was_last(struct shm *shm, struct board_key key, const struct uuid *partition,
                          int64_t batch_end)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (board_list_serves(list))
        list_lease_was_last(&v, list, partition, batch_end);
    board_leave(&v);
}
