/* Checks the queue of a task's push, and binds its items for the job partition. */
#include "worker/append/push_task.h"

#include "log/spread.h"
#include "worker/access/key_guard.h"
#include "worker/access/task_guard.h"
#include "worker/core/queue_list.h"

enum {
    LOOK_MS = 2000, /* of one try, so that a push soon notices a lost database */
    MOST_LOOKS = 10,
};

/* In the request's arena. */
struct queue_look {
    struct pg_call pg;
    struct push_call *push;
};

bool push_task_is_in_doubt(const struct push_call *push)
{
    const struct worker *w = push->w;
    struct slice queue = push->items->queue;
    if (!push->of_task)
        return false;
    bool lacks_encryption =
        push->of_encrypted_task && worker_has_key(w) && !queue_list_has(w->encrypted_queues, queue);
    return lacks_encryption || !slice_is(push->items->partition, JOB_PARTITION);
}

static void push_task_make_jobs(struct push_call *push)
{
    for (struct push_item *item = push->items; item < push->items + push->count; item++)
        if (slice_is(item->partition, DEFAULT_PARTITION))
            item->partition = SLICE_LITERAL(JOB_PARTITION);
}

/* Leaves the look-up to the drain of the spool. Otherwise the database could return in time to
 * store jobs in an ordered queue. */
static void push_task_defer(struct push_call *push)
{
    if (push->w->settings.spool)
        push->spools = true;
    push_task_make_jobs(push);
    push->resume(push);
}

static void queue_look_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct queue_look, pg.job)->push->items->queue);
}

static void queue_look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct queue_look *look = TABLE_OWNER(job, struct queue_look, pg.job);
    struct push_call *push = look->push;
    bool unanswered = outcome->status == PG_NOT_SENT || outcome->status == PG_UNKNOWN;
    bool has_time = loop_now_ms(push->w->loop) + (uint64_t)2 * LOOK_MS < push->deadline_ms;
    if (unanswered && has_time && ++push->task_looks < MOST_LOOKS) {
        push_task_check(push);
        return;
    }
    if (outcome->status != PG_DONE) {
        push_task_defer(push);
        return;
    }
    enum task_queue queue = task_guard_read(outcome->result);
    if (queue == TASK_QUEUE_MISSING) {
        push->done(push, PUSH_CALL_NO_QUEUE);
        return;
    }
    if (queue == TASK_QUEUE_OF_JOBS)
        push_task_make_jobs(push);
    push->resume(push);
}

void push_task_check(struct push_call *push)
{
    struct worker *w = push->w;
    bool outage = pg_lane_down_for(w->push_lane, w->settings.push_spool_after_ms);
    if (outage || !key_guard_can_decide(w, push->r)) {
        push_task_defer(push);
        return;
    }
    struct queue_look *look = arena_alloc(request_arena(push->r), sizeof *look);
    *look = (struct queue_look){.push = push};
    pg_call_init(&look->pg, w->loop, w->push_lane, loop_now_ms(w->loop) + LOOK_MS);
    look->pg.reads = true;
    pg_call_run(&look->pg, task_guard_statement, queue_look_build, queue_look_done);
}
