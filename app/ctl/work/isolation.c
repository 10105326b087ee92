/* Which jobs run alone, and which others they exclude. */
#include "ctl/work/isolation.h"

#include "ctl/work/deadline.h"

enum { CRASHES_MAX = 2 }; /* expired leases or shared crashes, after which a job runs alone */
enum { RETURN_MAX_S = 60 };

static bool task_may_kill_worker(const struct task *task)
{
    return task->expiries >= CRASHES_MAX ||
           (task->expiries > 0 && task->expiries + 1 == task->source->max_deliveries);
}

static bool task_excludes(const struct task *task, const struct source *source)
{
    return task->isolation == ISOLATION_WORKER ||
           (task->isolation == ISOLATION_QUEUE && task->source == source);
}

bool isolation_admit(const struct dispatch *dispatch, struct task *task)
{
    /* If the worker dies, the lease of a job that only waits expires too. */
    for (const struct task *other = TAILQ_FIRST(&dispatch->held);
         other != NULL && task->expiries > 0; other = TAILQ_NEXT(other, held))
        if (other->expiries > 0 && (other->running || other->waiting) &&
            (task_may_kill_worker(task) || task_may_kill_worker(other)))
            return false;
    const struct pace *pace = &task->source->pace;
    const struct suspect *suspect = suspects_find(&pace->suspects, task->id);
    if (task_may_kill_worker(task))
        task->isolation = ISOLATION_WORKER;
    else if (suspect != NULL && suspect->shared_crashes >= CRASHES_MAX)
        task->isolation = pace_is_in_outage(pace) ? ISOLATION_QUEUE : ISOLATION_WORKER;
    return true;
}

bool isolation_may_start(const struct dispatch *dispatch, const struct task *task)
{
    for (size_t i = 0; i < dispatch->source_count; i++)
        if (dispatch->sources[i].reserved > 0 && task_excludes(task, &dispatch->sources[i]))
            return false;
    for (const struct task *other = TAILQ_FIRST(&dispatch->held); other != NULL;
         other = TAILQ_NEXT(other, held))
        if (!other->waiting &&
            (task_excludes(task, other->source) || task_excludes(other, task->source)))
            return false;
    return true;
}

/* Patience grows with each delivery, so the job also gets its turn among jobs that are all long.
 * It counts from the other job's start, so one long job stalls the worker only once. */
bool isolation_gives_up(struct dispatch *dispatch, const struct task *task)
{
    uint64_t patience_ms = (uint64_t)answer_int(task->job.message, "deliveryAttempt") * SECOND_MS;
    for (const struct task *other = TAILQ_FIRST(&dispatch->held); other != NULL;
         other = TAILQ_NEXT(other, held))
        if (other->running && task_excludes(task, other->source) &&
            consumer_is_due(&dispatch->consumer, other->start_ms + patience_ms))
            return true;
    return false;
}

int64_t isolation_delay_s(const struct task *task)
{
    int64_t attempt = answer_int(task->job.message, "deliveryAttempt");
    return attempt < RETURN_MAX_S ? attempt : RETURN_MAX_S;
}

bool isolation_blocks(const struct dispatch *dispatch, const struct source *source)
{
    for (const struct task *task = TAILQ_FIRST(&dispatch->held);
         task != NULL && dispatch->isolated > 0; task = TAILQ_NEXT(task, held))
        if (task_excludes(task, source))
            return true;
    return false;
}
