/* What each outcome says about the handler and the job. */
#include "ctl/work/pace.h"

#include "ctl/work/deadline.h"
#include "ctl/work/task.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

enum {
    /* The first 100 probes take half a minute, so that good jobs soon pass a run of bad ones. */
    PROBE_MIN_MS = 150,
    PROBE_STEP_MS = 3,
    PROBE_MAX_MS = 1000,
    OUTAGE_ROUNDS = 4,
    FREE_TIMEOUTS = 3,
    FREE_OUTAGE_S = 900, /* for several jobs, however short retryDelayMax is */
    RESTART_MS = 10000,
    GATEWAY_FAILS_MS = 100,
    RESTART_SPEEDUP = 4,
    GIVE_UP_MS = 60000,
    /* One job's Retry-After may concern only its customer, so another job is tried after this. */
    THROTTLE_MAX_S = 10,
};

bool pace_is_in_outage(const struct pace *pace)
{
    return pace->rounds >= OUTAGE_ROUNDS;
}

bool pace_has_given_up(const struct pace *pace, uint64_t now_ms)
{
    return pace_is_in_outage(pace) &&
           (pace->lone_id != 0 || now_ms - pace->down_since_ms >= GIVE_UP_MS);
}

void pace_pause(struct pace *pace, uint64_t until_ms)
{
    if (pace->due_ms < until_ms)
        pace->due_ms = until_ms;
}

static void pace_slow(struct pace *pace)
{
    pace->slowed = true;
    pace->slowed_after = pace->started;
}

/* A probe may run for an hour, so the next one does not wait for its end. */
void pace_start(struct pace *pace, struct task *task, uint64_t now_ms)
{
    task->number = ++pace->started;
    if (now_ms < pace->throttle_end_ms)
        pace->slowed_after = pace->started;
    uint64_t pause_ms = PROBE_MIN_MS + PROBE_STEP_MS * (uint64_t)pace->rounds;
    if (pace->rounds == 0 || pause_ms > PROBE_MAX_MS)
        pause_ms = PROBE_MAX_MS;
    if (pace->slowed)
        pace_pause(pace, now_ms + pause_ms);
}

static void pace_note_answer(struct pace *pace, const struct task *task)
{
    const struct suspect *suspect = suspects_find(&pace->suspects, task->id);
    if (suspect != NULL && suspect->only_in_outage)
        suspects_excuse_outage(&pace->suspects);
    suspects_remove(&pace->suspects, task->id);
    suspects_add_evidence(&pace->suspects, task->number);
    if (pace->answered < task->number)
        pace->answered = task->number;
    if (task->number > pace->slowed_after) {
        pace->slowed = false;
        pace->due_ms = 0;
        pace->rounds = 0;
    }
}

static void pace_count_round(struct pace *pace, const struct task *task, uint64_t now_ms)
{
    if (pace->rounds == 0) {
        pace_slow(pace);
        pace->lone_id = task->id;
        pace->down_since_ms = now_ms;
    }
    if (pace->lone_id != task->id)
        pace->lone_id = 0;
    if (pace->rounds == 0 || task->number > pace->round_after) {
        pace->rounds++;
        pace->round_after = pace->started;
    }
}

/* Without any answer, only time can end the repeats. Where more than one job may be waiting, an
 * outage is the likelier cause, so each period costs the whole queue only one retry. */
static bool pace_charge_for_time(struct pace *pace, const struct task *task, uint64_t now_ms)
{
    uint64_t period_s = (uint64_t)task->source->delay_max_s;
    if (pace->lone_id == 0 && period_s < FREE_OUTAGE_S)
        period_s = FREE_OUTAGE_S;
    if (!pace_is_in_outage(pace) || task->streak.failing_s < period_s ||
        now_ms < pace->free_until_ms)
        return false;
    if (pace->lone_id == 0 || task->ordered)
        pace->free_until_ms = now_ms + period_s * SECOND_MS;
    return true;
}

/* While a handler restarts, its gateway fails jobs much sooner than the one that killed it. */
static bool pace_note_restart(struct pace *pace, const struct task *task,
                              const struct suspect *suspect, uint64_t now_ms)
{
    if (now_ms < pace->restart_end_ms && task->duration_ms < GATEWAY_FAILS_MS &&
        (task->duration_ms + 1) * RESTART_SPEEDUP < pace->crash_duration_ms)
        return true;
    if (suspect->shared_crashes > 0) {
        pace->crash_duration_ms = task->duration_ms;
        pace->restart_after = pace->started;
        pace->restart_end_ms = now_ms + RESTART_MS;
    }
    return false;
}

/* A gateway's error may be the start of an outage, which a few jobs still slip past. So it needs
 * more evidence than a connection that the handler accepted and then broke. */
static bool pace_blames(const struct pace *pace, const struct job *job,
                        const struct suspect *suspect)
{
    if (suspect->number == 0 || pace_is_in_outage(pace))
        return false;
    return job->fault == FAULT_HANGUP ? pace->answered > suspect->number : suspect->evidence > 0;
}

/* Merges what the job's last error tells with what this runner has seen. */
static struct suspect *pace_recall(struct pace *pace, struct task *task, uint64_t now_ms)
{
    struct streak *streak = &task->streak;
    struct suspect *suspect =
        suspects_get(&pace->suspects, task->id, now_ms - streak->failing_s * SECOND_MS);
    unsigned noted = streak->charged_timeout ? FREE_TIMEOUTS : streak->timeouts;
    if (suspect->timeouts < noted)
        suspect->timeouts = noted;
    suspect->timeouts += task->job.fault == FAULT_TIMEOUT;
    *streak = (struct streak){.failing_s = (now_ms - suspect->since_ms) / SECOND_MS,
                              .timeouts = suspect->timeouts};
    return suspect;
}

/* Whether the failure uses a retry. */
static bool pace_judge(struct pace *pace, struct task *task, bool convicted, uint64_t now_ms)
{
    struct suspect *suspect = pace_recall(pace, task, now_ms);
    if (task->job.fault == FAULT_TIMEOUT && suspect->timeouts > FREE_TIMEOUTS)
        return true;
    bool blamed = pace_blames(pace, &task->job, suspect);
    if (!blamed)
        pace_count_round(pace, task, now_ms);
    if (suspect->number == 0) {
        suspect->number = task->number;
        suspect->newest = pace->started;
        suspect->evidence = 0;
    }
    suspect->only_in_outage &= pace_is_in_outage(pace);
    suspect->shared_crashes += task->shared_crash;
    if (task->job.fault == FAULT_TIMEOUT)
        return false;
    bool restarting = pace_note_restart(pace, task, suspect, now_ms);
    /* A suspect is not excused by the restart that it may have caused, or by one that is over. */
    if (convicted)
        restarting &= task->number > pace->restart_after && pace->answered <= pace->restart_after;
    bool bystander = restarting || (task->shared_crash && !convicted);
    if (blamed && !bystander && suspect->evidence > 0)
        suspect->evidence--;
    return blamed ? !bystander : pace_charge_for_time(pace, task, now_ms);
}

/* The delay grows slowly, so that jobs return soon after an outage. It also varies, or a job that
 * kills the handler would return just before the same others each time. */
static void pace_give_back(const struct pace *pace, struct task *task)
{
    struct job *job = &task->job;
    job->delay_s = 1;
    while (job->delay_s * job->delay_s < 2 * pace->rounds)
        job->delay_s++;
    uint64_t spread_s = pace_is_in_outage(pace) ? (uint64_t)job->delay_s / 3 : 0;
    uint64_t chance = XXH3_64bits(&task->number, sizeof task->number);
    job->delay_s += (int64_t)(chance % (2 * spread_s + 1)) - (int64_t)spread_s;
}

static void pace_note_throttle(struct pace *pace, const struct job *job, uint64_t now_ms)
{
    int64_t pause_s = job->throttle_s < job->delay_s ? job->throttle_s : job->delay_s;
    if (pause_s > THROTTLE_MAX_S)
        pause_s = THROTTLE_MAX_S;
    pace_slow(pace);
    pace_pause(pace, now_ms + (uint64_t)pause_s * SECOND_MS);
    pace->throttle_end_ms = pace->due_ms;
}

void pace_finish(struct pace *pace, struct task *task, bool convicted, uint64_t now_ms)
{
    struct job *job = &task->job;
    if (job->delay_s > task->source->delay_max_s)
        job->delay_s = task->source->delay_max_s;
    if (job->outcome == JOB_UNAVAILABLE && pace_judge(pace, task, convicted, now_ms))
        job->outcome = JOB_FAILED;
    else if (job->outcome == JOB_UNAVAILABLE)
        pace_give_back(pace, task);
    else if (job->throttle_s > 0)
        pace_note_throttle(pace, job, now_ms);
    else if (task->answered)
        pace_note_answer(pace, task);
}

void pace_note_death(struct pace *pace, const struct task *task)
{
    suspects_remove(&pace->suspects, task->id);
    if ((pace->lone_id == task->id || pace->suspects.count == 0) && !task->ordered)
        pace->rounds = 0;
}
