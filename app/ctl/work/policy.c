/* Keeps suspects apart, and shares the slots between queues. pace.c judges the failures. */
#include "ctl/work/policy.h"

#include "ctl/work/deadline.h"

enum {
    SUSPECT_CRASHES = 2, /* shared crashes or expired leases that make a job a suspect */
    FREE_CRASHES = 4,    /* with two, a second job that crashes the handler kills good ones */
    TRIAL_MS = 20000,
    PAUSE_MS = 5000,  /* of all fetching, for a job that may kill the runner */
    YIELD_MAX_S = 60, /* the longest time for which a job or a queue steps aside */
};

static const struct decision go = {.action = ACTION_GO};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static struct decision wait_until(uint64_t until_ms)
{
    return (struct decision){ACTION_WAIT, until_ms};
}

static struct decision give_back(struct task *task, uint64_t for_ms)
{
    task->job.delay_s = for_ms < SECOND_MS ? 1 : (int64_t)least(for_ms / SECOND_MS, YIELD_MAX_S);
    return (struct decision){.action = ACTION_GIVE_BACK};
}

/* A probe may be slow to fail, so a slowed queue gets only its share of the slots. */
static bool policy_allows_probe(const struct policy *policy, const struct source *source)
{
    size_t probes = 0;
    for (const struct task *task = TAILQ_FIRST(&policy->held); task != NULL;
         task = TAILQ_NEXT(task, held))
        probes +=
            task->source == source && task->running && task->number > source->pace.slowed_after;
    return source->requests == 0 &&
           (probes == 0 || probes < policy->slot_count / policy->source_count);
}

static struct decision policy_fetch(const struct policy *policy, const struct event *event)
{
    const struct pace *pace = &event->source->pace;
    if (event->now_ms < policy->pause_end_ms)
        return wait_until(policy->pause_end_ms);
    if (event->now_ms < pace->due_ms)
        return wait_until(pace->due_ms);
    return !pace->slowed || policy_allows_probe(policy, event->source) ? go : wait_until(NEVER);
}

static bool task_may_kill_runner(const struct task *task)
{
    return task->expiries >= SUSPECT_CRASHES ||
           (task->expiries > 0 && task->expiries + 1 == task->source->max_deliveries);
}

/* The job that keeps this one from starting, or NULL. */
static const struct task *policy_find_blocker(const struct policy *policy, const struct task *task,
                                              uint64_t now_ms)
{
    if (task->expiries == 0 && task->trial_ms == 0)
        return NULL;
    for (const struct task *other = TAILQ_FIRST(&policy->held); other != NULL;
         other = TAILQ_NEXT(other, held)) {
        if (other == task || !(other->running || other->waiting))
            continue;
        if (task->expiries > 0 && other->expiries > 0 &&
            (task_may_kill_runner(task) || task_may_kill_runner(other)))
            return other;
        if (task->trial_ms > 0 && other->running && now_ms - other->start_ms < other->trial_ms)
            return other;
    }
    return NULL;
}

/* If the runner dies, the lease of a job that is on its way to or from it expires too. */
static bool policy_endangers_others(const struct policy *policy, const struct event *event)
{
    for (const struct task *other = TAILQ_FIRST(&policy->held); other != NULL;
         other = TAILQ_NEXT(other, held))
        if (other != event->task && other->expiries > 0)
            return true;
    return event->fetching;
}

/* Once a series of pauses has lasted PAUSE_MS, the other jobs get as much time. */
static struct decision policy_pause(struct policy *policy, const struct event *event)
{
    if (policy->pausing != event->task) {
        uint64_t rested_ms = policy->pause_end_ms + PAUSE_MS;
        if (policy->pause_end_ms == NEVER) /* its job has not started, and is being given back */
            return give_back(event->task, 0);
        if (event->now_ms >= rested_ms)
            policy->pauses_start_ms = event->now_ms;
        else if (policy->pause_end_ms - policy->pauses_start_ms >= PAUSE_MS)
            return give_back(event->task, rested_ms - event->now_ms + SECOND_MS - 1);
        policy->pausing = event->task;
    }
    bool waits = policy_endangers_others(policy, event);
    policy->pause_end_ms = waits ? NEVER : event->now_ms + PAUSE_MS;
    return waits ? wait_until(NEVER) : go;
}

static void policy_end_pause(struct policy *policy, const struct event *event)
{
    if (policy->pausing != event->task)
        return;
    policy->pausing = NULL;
    policy->pause_end_ms = least(policy->pause_end_ms, event->now_ms);
}

static struct decision policy_start(struct policy *policy, const struct event *event)
{
    struct task *task = event->task;
    const struct suspect *suspect = suspects_find(&task->source->pace.suspects, task->id);
    if (suspect != NULL && suspect->shared_crashes >= SUSPECT_CRASHES)
        task->trial_ms = TRIAL_MS + suspect->extra_trial_ms;
    const struct task *blocker = policy_find_blocker(policy, task, event->now_ms);
    if (blocker != NULL)
        return give_back(task, blocker->running ? (event->now_ms - blocker->start_ms) / 2 : 0);
    struct decision decision = task_may_kill_runner(task) ? policy_pause(policy, event) : go;
    if (decision.action == ACTION_GO) {
        task->suspect = task->trial_ms > 0 || task_may_kill_runner(task);
        task->start_ms = event->now_ms;
        pace_start(&task->source->pace, task, event->now_ms);
    }
    return decision;
}

/* The runner learns one by one of the jobs that a crash ends. */
static bool policy_ran_other_suspect(const struct policy *policy, const struct task *task)
{
    for (const struct task *other = TAILQ_FIRST(&policy->held); other != NULL;
         other = TAILQ_NEXT(other, held))
        if (other != task && other->running && other->trial_ms > 0)
            return true;
    return policy->suspect_crash_ms > task->start_ms;
}

/* Whether a suspect's shared crash counts as its own. Without that, a job that crashes the handler
 * would never die while other jobs flow. */
static bool policy_convicts(struct policy *policy, const struct event *event)
{
    const struct task *task = event->task;
    if (task->trial_ms == 0 || !task->shared_crash)
        return false;
    bool only_suspect = !policy_ran_other_suspect(policy, task);
    policy->suspect_crash_ms = event->now_ms;
    struct suspect *suspect = suspects_find(&task->source->pace.suspects, task->id);
    if (suspect == NULL || suspect->shared_crashes < FREE_CRASHES)
        return false;
    if (task->duration_ms < task->trial_ms)
        return only_suspect;
    suspect->extra_trial_ms += task->trial_ms;
    return false;
}

static struct decision policy_end(struct policy *policy, const struct event *event)
{
    struct task *task = event->task;
    struct pace *pace = &task->source->pace;
    policy_end_pause(policy, event);
    pace_finish(pace, task, policy_convicts(policy, event), event->now_ms);
    /* With fewer slots than queues, a slowed queue leaves its slot for as long as it used it. */
    if (pace->slowed && policy->slot_count < policy->source_count)
        pace_pause(pace,
                   event->now_ms + least(task->duration_ms, (uint64_t)YIELD_MAX_S * SECOND_MS));
    return go;
}

static struct decision policy_release(struct policy *policy, const struct event *event)
{
    const struct job *job = &event->task->job;
    struct pace *pace = &event->task->source->pace;
    uint64_t ready_ms = event->now_ms + (uint64_t)(job->delay_s + 1) * SECOND_MS;
    policy_end_pause(policy, event);
    if (event->task->ack_error == NULL &&
        (job->outcome == JOB_UNAVAILABLE || job->outcome == JOB_UNSTARTED) &&
        pace->returned_ms < ready_ms)
        pace->returned_ms = ready_ms;
    if (event->dead)
        pace_note_death(pace, event->task);
    return go;
}

static struct decision policy_leave(const struct event *event)
{
    const struct pace *pace = &event->source->pace;
    if (event->now_ms < pace->returned_ms && !pace_has_given_up(pace, event->now_ms))
        return wait_until(pace->returned_ms);
    return (struct decision){.action = pace_is_in_outage(pace) ? ACTION_GIVE_UP : ACTION_GO};
}

struct decision policy_decide(struct policy *policy, const struct event *event)
{
    switch (event->kind) {
    case EVENT_FETCH:
        return policy_fetch(policy, event);
    case EVENT_START:
        return policy_start(policy, event);
    case EVENT_END:
        return policy_end(policy, event);
    case EVENT_RELEASE:
        return policy_release(policy, event);
    case EVENT_EMPTY:
        return policy_leave(event);
    }
    return go;
}
