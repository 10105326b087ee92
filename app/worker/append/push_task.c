/* Checks the queue of a task's push, which never creates an ordered queue (access/task_guard.h).
 *
 * It costs no statement if the worker's lists show the queue as the task expects it. A missing
 * queue can thus go unnoticed: just after its deletion, or while PostgreSQL is away. The items then
 * go to the job partition, for which log_queue_create_v1 creates a job queue. That also holds for
 * their records in the spool, which the drain moves if it finds an ordered queue. */
#include "worker/append/push_steps.h"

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
    const struct push_call *push;
    push_task_done *done;
    unsigned unanswered;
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

static void push_task_make_jobs(const struct push_call *push)
{
    for (struct push_item *item = push->items; item < push->items + push->count; item++)
        if (slice_is(item->partition, DEFAULT_PARTITION))
            item->partition = SLICE_LITERAL(JOB_PARTITION);
}

static void queue_look_give_up(const struct queue_look *look)
{
    push_task_make_jobs(look->push);
    look->done(look->push->machine, TASK_UNCHECKED);
}

static void queue_look_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct queue_look, pg.job)->push->items->queue);
}

static void queue_look_run(struct queue_look *look);

static void queue_look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct queue_look *look = TABLE_OWNER(job, struct queue_look, pg.job);
    const struct push_call *push = look->push;
    bool unanswered = outcome->status == PG_NOT_SENT || outcome->status == PG_UNKNOWN;
    bool has_time = loop_now_ms(push->w->loop) + (uint64_t)2 * LOOK_MS < push->deadline_ms;
    if (unanswered && has_time && ++look->unanswered < MOST_LOOKS) {
        queue_look_run(look);
        return;
    }
    if (outcome->status != PG_DONE) {
        queue_look_give_up(look);
        return;
    }
    enum task_queue queue = task_guard_read(outcome->result);
    if (queue == TASK_QUEUE_OF_JOBS)
        push_task_make_jobs(push);
    look->done(push->machine, queue == TASK_QUEUE_MISSING ? TASK_NO_QUEUE : TASK_CHECKED);
}

static void queue_look_run(struct queue_look *look)
{
    struct worker *w = look->push->w;
    bool outage = pg_lane_down_for(w->push_lane, w->settings.push_spool_after_ms);
    if (outage || !key_guard_can_decide(w, look->push->r)) {
        queue_look_give_up(look);
        return;
    }
    pg_call_init(&look->pg, w->loop, w->push_lane, loop_now_ms(w->loop) + LOOK_MS);
    look->pg.reads = true;
    pg_call_run(&look->pg, task_guard_statement, queue_look_build, queue_look_done);
}

void push_task_check(const struct push_call *push, push_task_done *done)
{
    struct queue_look *look = arena_alloc(request_arena(push->r), sizeof *look);
    *look = (struct queue_look){.push = push, .done = done};
    queue_look_run(look);
}
