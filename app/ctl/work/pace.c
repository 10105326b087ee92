/* What each outcome says about the handler. */
#include "ctl/work/pace.h"

#include "ctl/work/deadline.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

enum {
    PAUSE_STEP_MS = 250, /* between probing jobs, for each round up to the next limit */
    PAUSE_STEPS_MAX = 4,
    SUSPECT_ROUNDS = 3, /* later failures are those of an outage */
    /* One job's Retry-After may concern only its customer, so another job is tried after this. */
    THROTTLE_MAX_S = 10,
};

void pace_open(struct pace *pace, int64_t timeout_s, bool probe_first)
{
    *pace = (struct pace){
        .unreachable = probe_first,
        .outage = {.consequence = "jobs wait, and use no retries",
                   .recovery = "the handler is available again"},
        .throttle = {.consequence = "slowing down", .recovery = "back at full speed"},
        .timeout_s = timeout_s,
    };
}

static void pace_pause(struct pace *pace, int64_t ms)
{
    uint64_t end_ms = clock_mono_ms() + (uint64_t)ms;
    if (pace->due_ms < end_ms)
        pace->due_ms = end_ms;
}

/* A probing job may run for an hour, so the next one does not wait for its end. */
void pace_start(struct pace *pace, struct task *task)
{
    task->number = ++pace->started;
    if (clock_mono_ms() < pace->throttle_end_ms)
        pace->slowed_after = pace->started;
    int64_t steps =
        pace->rounds > 0 && pace->rounds < PAUSE_STEPS_MAX ? pace->rounds : PAUSE_STEPS_MAX;
    if (pace->slowed)
        pace_pause(pace, steps * PAUSE_STEP_MS);
}

static uint64_t task_hash(const struct task *task, const char *member)
{
    struct slice id = answer_get(task->job.message, member).raw;
    return XXH3_64bits(id.p, id.n);
}

static struct suspect *pace_find_suspect(struct pace *pace, const struct task *task)
{
    uint64_t id = task_hash(task, "id");
    for (size_t i = 0; i < pace->suspect_count && i < PACE_SUSPECTS; i++)
        if (pace->suspects[i].id == id)
            return &pace->suspects[i];
    return NULL;
}

static struct suspect *pace_add_suspect(struct pace *pace, const struct task *task)
{
    struct suspect *suspect = &pace->suspects[pace->suspect_count++ % PACE_SUSPECTS];
    *suspect = (struct suspect){task_hash(task, "id"), task->number + 1};
    return suspect;
}

static void pace_note_answer(struct pace *pace, const struct task *task)
{
    if (pace->answered < task->number)
        pace->answered = task->number;
    if (task->number <= pace->slowed_after)
        return;
    pace->slowed = false;
    pace->due_ms = 0;
    pace->rounds = pace->unreachable_pause_ms = 0;
    outage_end(&pace->outage);
    outage_end(&pace->throttle);
}

/* Nothing can succeed beside a poison message in a queue's only partition. So while no other
 * partition fails, its message is failed after retryDelayMax, and each further one after twice the
 * time of the last. */
static bool pace_has_waited_enough(const struct pace *pace, const struct task *task)
{
    uint64_t waited_s = (clock_mono_ms() - pace->outage_ms) / SECOND_MS;
    return task->ordered && pace->outage_ms != 0 &&
           pace->partition == task_hash(task, "partitionId") && pace->rounds > SUSPECT_ROUNDS &&
           waited_s >> pace->sacrificed >= (uint64_t)task->source->delay_max_s;
}

static bool pace_blames_job(struct pace *pace, const struct task *task)
{
    struct suspect *suspect = pace_find_suspect(pace, task);
    if (suspect != NULL && pace->answered >= suspect->witness &&
        (pace->rounds <= SUSPECT_ROUNDS || suspect->witness == 0))
        return true;
    bool overdue = pace_has_waited_enough(pace, task);
    if (suspect == NULL && (overdue || pace->rounds < SUSPECT_ROUNDS))
        suspect = pace_add_suspect(pace, task);
    if (overdue) {
        suspect->witness = 0;
        pace->sacrificed++;
        pace->outage_ms = 0;
    }
    return overdue;
}

/* The broker delivers returning jobs before new ones. Their delay has no limit, so that no number
 * of poison jobs takes all probes. It grows slowly, so that they return soon after an outage. */
static void pace_give_back(const struct pace *pace, struct job *job)
{
    job->delay_s = 1;
    while (job->delay_s * job->delay_s < 2 * pace->rounds)
        job->delay_s++;
}

static void pace_report_unreachable(struct pace *pace, struct job *job)
{
    outage_report(&pace->outage, arena_cstr(&job->arena, buf_slice(&job->error)));
}

void pace_acked(struct pace *pace, struct task *task)
{
    const struct job *job = &task->job;
    if (job->outcome == JOB_UNSTARTED && task->number > 0) /* only now does the job wait */
        pace_report_unreachable(pace, &task->job);
    if (job->outcome != JOB_UNAVAILABLE || pace->rounds > SUSPECT_ROUNDS)
        return;
    uint64_t ready_ms = clock_mono_ms() + (uint64_t)(job->delay_s + 1) * SECOND_MS;
    if (pace->returned_ms < ready_ms)
        pace->returned_ms = ready_ms;
}

static void pace_note_unavailable(struct pace *pace, struct task *task)
{
    struct job *job = &task->job;
    if (pace_blames_job(pace, task)) {
        job->outcome = JOB_FAILED;
        return;
    }
    bool first = pace->rounds == 0;
    if (first) {
        pace->slowed = true;
        pace->slowed_after = pace->started;
        pace->sacrificed = 0;
    }
    uint64_t partition = task_hash(task, "partitionId");
    pace->partition = first || pace->partition == partition ? partition : 0;
    if (first || pace->outage_ms == 0)
        pace->outage_ms = clock_mono_ms();
    if (first || task->number > pace->round_after) {
        pace->rounds++;
        pace->round_after = pace->started;
    }
    if (pace->rounds > 1)
        outage_report(&pace->outage, "the handler is unavailable");
    pace_give_back(pace, job);
}

/* No job is taken just to find out whether this is over. Each delivery would raise the job's
 * attempt number, and count towards the queue's rateLimit. */
static void pace_note_unreachable(struct pace *pace, struct task *task)
{
    if (task->source == NULL)
        pace_report_unreachable(pace, &task->job);
    if (!pace->unreachable || task->source == NULL)
        pace->unreachable_pause_ms = outage_next_pause_ms(pace->unreachable_pause_ms);
    pace->unreachable = true;
    pace->slowed_after = pace->started;
    pace_pause(pace, pace->unreachable_pause_ms);
}

static void pace_note_throttle(struct pace *pace, const struct job *job)
{
    pace->slowed = true;
    pace->slowed_after = pace->started;
    int64_t pause_s = job->throttle_s < job->delay_s ? job->throttle_s : job->delay_s;
    pace_pause(pace, (pause_s < THROTTLE_MAX_S ? pause_s : THROTTLE_MAX_S) * SECOND_MS);
    pace->throttle_end_ms = pace->due_ms;
    outage_report(&pace->throttle, "the handler asks for a pause");
}

void pace_finish(struct pace *pace, struct task *task)
{
    struct job *job = &task->job;
    bool timed_out =
        pace->timeout_s > 0 && task->duration_ms >= (uint64_t)pace->timeout_s * SECOND_MS;
    if (task->source != NULL && job->delay_s > task->source->delay_max_s)
        job->delay_s = task->source->delay_max_s;
    if (job->outcome == JOB_UNSTARTED)
        pace_note_unreachable(pace, task);
    else if (task->source == NULL)
        pace->unreachable = false;
    else if (job->outcome == JOB_UNAVAILABLE)
        pace_note_unavailable(pace, task);
    else if (job->throttle_s > 0)
        pace_note_throttle(pace, job);
    else if (job->outcome != JOB_STOPPED && !timed_out)
        pace_note_answer(pace, task);
}
