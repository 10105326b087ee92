/* Enters PostgreSQL's answers on the ready board. An answer is as old as its question: it changes
 * nothing that happened here later. */
#include "shm/board_tables.h"

#include "base/clock.h"
#include "log/job_id.h"

enum { BOARD_FREED_SHARE = 16 };

/* Drops the partitions that are gone, unless another host may still hold them. */
static void list_prune(const struct board_visit *v, const struct board_list *list,
                       const struct board_look *look)
{
    struct board_entry *e, *next;
    bool complete = look->from == BOARD_START && look->reached == BOARD_END;
    for (e = board_entry_at(v, list->queues[ENTRY_GONE].first); e != NULL; e = next) {
        next = board_entry_at(v, e->after);
        bool held = e->more && (look->next_ms >= 0 || !complete || e->since > look->asked_us);
        if (!held || e->since + BOARD_UNUSED < look->asked_us)
            board_entry_free(v, e);
    }
}

/* Puts what PostgreSQL named in front, the oldest first; or behind what earlier parts of the answer
 * named. served: the board has given the turns so far. False: there is no room for it. */
static bool list_enter(const struct board_visit *v, struct board_list *list,
                       const struct board_look *look, bool served)
{
    bool front = look->from == BOARD_START;
    size_t freed = 0;
    struct board_entry *jobs = board_entry_at(v, list->queues[ENTRY_READY].first);
    jobs = jobs != NULL && job_id_is(&jobs->partition) ? jobs : NULL;
    bool jobs_turn = served && jobs != NULL;
    for (size_t i = 0; i < look->count; i++) {
        const struct uuid *partition = &look->partitions[front ? look->count - 1 - i : i];
        struct board_entry *e = board_entry_find(v, list, partition);
        if (e == NULL)
            e = board_entry_new(v, list, partition, ENTRY_READY);
        if (e == NULL)
            return false;
        if (job_id_is(partition))
            jobs = board_jobs_ready(v, list, partition, BOARD_END);
        freed += e->state == ENTRY_LEASED && e->since < look->asked_us;
        if ((e->state == ENTRY_READY && front) ||
            (e->state >= ENTRY_LEASED && e->since < look->asked_us))
            board_entry_move(v, e, ENTRY_READY, front);
        if (e->state == ENTRY_READY)
            board_entry_hear(e);
    }
    if (jobs_turn)
        board_entry_move(v, jobs, ENTRY_READY, true);
    else if (jobs != NULL)
        board_jobs_line_up(v, list, jobs);
    /* Asking again and again pays only while an answer frees a good part of the leases. */
    list->acked_elsewhere = front && look->reached == BOARD_END && freed > 1 &&
                            freed * BOARD_FREED_SHARE >= list->queues[ENTRY_LEASED].length;
    list_prune(v, list, look);
    return true;
}

/* When the answer expects more. A claim that began before the question may use up an ordered
 * partition without seeing the write that it was named for, and that write is announced only once.
 * So such a partition counts as pending until the next answer. */
static uint64_t look_next(const struct board_look *look, uint64_t now)
{
    if (look->next_ms >= 0)
        return now + (uint64_t)look->next_ms * 1000;
    for (size_t i = 0; i < look->count; i++)
        if (!job_id_is(&look->partitions[i]))
            return now + BOARD_UNUSED;
    return BOARD_NEVER;
}

static void list_looked(const struct board_visit *v, struct board_list *list,
                        const struct board_look *look)
{
    uint64_t now = clock_mono_us();
    uint64_t next = look_next(look, now);
    if (look->from == BOARD_START) {
        list->began = look->asked_us;
        list->worked = 0;
        list->soonest = BOARD_NEVER;
    }
    list->looked = look->asked_us;
    if (look->from != BOARD_START || look->reached != BOARD_END)
        list->worked += now - look->asked_us;
    list->reached = look->reached;
    list->soonest = next < list->soonest ? next : list->soonest;
    if (look->reached != BOARD_END)
        return;
    const struct board_entry *leased = board_entry_at(v, list->queues[ENTRY_LEASED].last);
    bool later = leased != NULL && leased->since >= list->began; /* it may end sooner */
    const struct board_entry *gone = board_entry_at(v, list->queues[ENTRY_GONE].last);
    later |= gone != NULL && gone->since >= list->began; /* a job may be due sooner */
    list->due = later && list->due < list->soonest ? list->due : list->soonest;
}

bool board_looked(struct shm *shm, struct board_key key, const struct board_look *look)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    bool next = list != NULL && (look->from == BOARD_START || look->from == list->reached);
    bool served = board_list_serves(list), wakes = look->closed && served;
    if (next && look->asked_us > list->looked) {
        bool was_closed = list->closed;
        list_looked(&v, list, look);
        list->closed = look->closed || !list_enter(&v, list, look, served);
        if (list->closed)
            board_list_clear(&v, list);
        if (list->closed && !was_closed) /* its entries stood for pushes and releases */
            board_list_stir(list);
        wakes |= was_closed && !list->closed;
    }
    board_leave(&v);
    return wakes;
}

void board_forget(struct shm *shm, struct board_key key, uint64_t asked_us)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    if (list != NULL && asked_us > list->looked)
        board_list_free(&v, list);
    board_leave(&v);
}
