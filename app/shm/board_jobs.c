/* A job partition on the ready board. Its jobs do not wait for each other, so it is never leased:
 * every claim says whether it is still ready. It stays ready until pops have turns for the jobs
 * that were counted, and with `more`, which stands for an unknown number, for all who take it.
 * After the last turn, the others wait for the results.
 *
 * It alternates with all other partitions together: after each turn it stands second in the line.
 */
#include "shm/board_tables.h"

#include "base/clock.h"
#include "log/job_id.h"

void board_jobs_line_up(const struct board_visit *v, struct board_list *list, struct board_entry *e)
{
    board_entry_move(v, e, ENTRY_READY, true);
    if (list->queues[ENTRY_READY].length > 1)
        board_entry_move(v, board_entry_at(v, e->after), ENTRY_READY, true);
}

void board_jobs_count(struct board_entry *e, int64_t jobs)
{
    e->jobs = (uint16_t)(jobs < 0 ? 0 : jobs < UINT16_MAX ? jobs : UINT16_MAX);
}

struct board_entry *board_jobs_ready(const struct board_visit *v, struct board_list *list,
                                     const struct uuid *id, int64_t last)
{
    struct uuid partition = job_id_partition(id);
    struct board_entry *e = board_entry_find(v, list, &partition);
    if (e == NULL)
        e = board_entry_new(v, list, &partition, ENTRY_GONE);
    if (e == NULL)
        return NULL;
    if (e->state == ENTRY_GONE) {
        e->last = -1;
        list->uncounted_push = false;
    }
    if (e->state != ENTRY_READY) {
        e->more = false;
        e->jobs = 0;
        board_jobs_line_up(v, list, e);
    }
    e->last = e->last > last ? e->last : last;
    board_entry_hear(e);
    return e;
}

static bool list_jobs_claimed(const struct board_visit *v, struct board_list *list,
                              const struct board_jobs_claim *claim)
{
    struct board_entry *e = board_entry_find(v, list, &claim->partition);
    bool counted = e != NULL && claim->upto >= 0 && e->last != BOARD_END;
    int64_t left = counted ? e->last - claim->upto : 0;
    if (claim->next_ms == 0) {
        bool known = e != NULL && e->state == ENTRY_READY && (e->more || (left > 0 && e->jobs > 0));
        e = board_jobs_ready(v, list, &claim->partition, claim->upto + 1);
        if (e == NULL)
            return true;
        e->more |= left <= 0;
        board_jobs_count(e, left);
        if (!claim->named) /* it has had a turn that the board did not give */
            board_jobs_line_up(v, list, e);
        return !known;
    }
    uint64_t due = clock_mono_us() + (uint64_t)claim->next_ms * 1000;
    if (claim->next_ms > 0 && due < list->due)
        list->due = due;
    if (e == NULL)
        e = board_entry_new(v, list, &claim->partition, ENTRY_GONE);
    if (e == NULL)
        return false;
    e->more = false;
    if (counted || !claim->named)
        board_jobs_count(e, left);
    if (e->last <= claim->upto || !board_entry_heard_since(e, claim->asked_us))
        board_entry_done(v, e);
    return false;
}

bool board_jobs_claimed(struct shm *shm, struct board_key key, const struct board_jobs_claim *claim)
{
    struct board_visit v = board_enter(shm, key.queue);
    struct board_list *list = board_list_find(&v, key);
    bool news = list != NULL && !list->closed && list_jobs_claimed(&v, list, claim);
    if (list != NULL && list->closed && claim->upto >= 0)
        board_list_stir(list);
    board_leave(&v);
    return news;
}
