/* The life of a job, from the answer of its pop to its report. */
#include "ctl/work/dispatch.h"

#include "ctl/work/deadline.h"
#include "ctl/work/fetch.h"
#include "ctl/work/lease.h"
#include "ctl/work/report.h"
#include "ctl/work/setup.h"
#include "ctl/work/stop.h"

#include <stdlib.h>

enum {
    BATCH_CALLS_MAX = 2, /* jobs that finish during these acks share the next one */
    BATCH_ITEMS_MAX = 250,
    BATCH_RESULT_BYTES = 256 << 10, /* well below nginx's default limit for a body */
};

bool dispatch_open(struct dispatch *dispatch, const struct options *options)
{
    size_t count = (size_t)options->argument_count + 1;
    *dispatch = (struct dispatch){
        .sources = mem_zalloc(count * sizeof *dispatch->sources),
        .source_count = count,
        .slot_count = (size_t)options_number(options, OPT_CONCURRENCY, 1),
        .json = options->value[OPT_JSON] != NULL,
        .until_empty = options->value[OPT_UNTIL_EMPTY] != NULL,
        .batch_max = SIZE_MAX,
        .entries = mem_zalloc(count * sizeof *dispatch->entries),
    };
    dispatch->policy = (struct policy){.slot_count = dispatch->slot_count, .source_count = count};
    TAILQ_INIT(&dispatch->policy.held);
    TAILQ_INIT(&dispatch->unacked);
    for (size_t i = 0; i < count; i++)
        source_open(&dispatch->sources[i], options_operand(options, (int)i),
                    options->value[OPT_GROUP], count > 1);
    /* A URL is not probed yet, because its server would log a connection without a request. */
    reach_open(&dispatch->reach, options->value[OPT_POST] == NULL);
    return consumer_open(&dispatch->consumer, options);
}

void dispatch_close(struct dispatch *dispatch)
{
    consumer_close(&dispatch->consumer);
    for (size_t i = 0; i < dispatch->source_count; i++)
        source_close(&dispatch->sources[i]);
    free(dispatch->sources);
    free(dispatch->entries);
}

struct decision dispatch_decide(struct dispatch *dispatch, struct event event)
{
    event.now_ms = clock_mono_ms();
    struct decision decision = policy_decide(&dispatch->policy, &event);
    if (decision.action == ACTION_WAIT)
        (void)consumer_is_due(&dispatch->consumer, decision.until_ms);
    return decision;
}

static void dispatch_await_ack(struct dispatch *dispatch, struct task *task)
{
    task->ack_end_ms = clock_mono_ms() + (uint64_t)task->job.lease_s * SECOND_MS;
    TAILQ_INSERT_TAIL(&dispatch->unacked, task, step);
}

/* Starts the job, lets it wait, or gives it back. */
static void dispatch_start(struct dispatch *dispatch, struct task *task, bool may_start)
{
    struct event event = {
        .kind = EVENT_START, .task = task, .fetching = dispatch->consumer.reserved > 0};
    bool stopping = may_start && stop_reached(STOP_DRAIN);
    enum action action =
        may_start && !stopping ? dispatch_decide(dispatch, event).action : ACTION_GIVE_BACK;
    task->running = action == ACTION_GO;
    task->waiting = action == ACTION_WAIT;
    if (task->waiting || dispatch->waiting == task)
        dispatch->waiting = task->waiting ? task : NULL;
    if (task->running && task->suspect)
        report_note("the job %s of the queue %s may have caused a crash, so other such jobs wait "
                    "for it",
                    answer_text(&task->job.arena, task->job.message, "transactionId"),
                    task->source->name);
    if (task->running) {
        slots_start(&dispatch->slots, task);
    } else if (!task->waiting) {
        job_end(&task->job, stopping ? JOB_STOPPED : JOB_UNSTARTED, "the runner is stopping");
        dispatch_await_ack(dispatch, task);
    }
}

static void dispatch_hold(struct dispatch *dispatch, struct task *task, bool may_start)
{
    lease_note_delivery(task, &dispatch->policy.held);
    TAILQ_INSERT_TAIL(&dispatch->policy.held, task, held);
    dispatch->occupied++;
    dispatch_start(dispatch, task, may_start);
}

static void dispatch_start_waiting(struct dispatch *dispatch)
{
    struct task *task = dispatch->waiting;
    if (task != NULL)
        dispatch_start(dispatch, task, !job_is_cancelled(&task->job) || !task->job.lease_lost);
}

static void dispatch_release(struct dispatch *dispatch, struct task *task, struct report report)
{
    dispatch_decide(dispatch,
                    (struct event){.kind = EVENT_RELEASE, .task = task, .dead = report.dead});
    report.queue = dispatch->source_count > 1 ? task->source->name : NULL;
    report.duration_ms = task->duration_ms;
    if (task->job.outcome != JOB_UNSTARTED)
        report_job(&task->job, &report, dispatch->json);
    TAILQ_REMOVE(&dispatch->policy.held, task, held);
    dispatch->occupied--;
    task_free(task);
}

/* Neither a renewal nor an ack tells a cancel from a lost lease, but the job's state does. */
static void dispatch_lose(struct dispatch *dispatch, struct task *task, const char *reason)
{
    task->ack_error = arena_cstr(&task->job.arena, slice_of(reason));
    if (task->cancellable && !stop_reached(STOP_ABORT) &&
        consumer_has_room(&dispatch->consumer, CALL_STATE))
        consumer_read_state(&dispatch->consumer, task);
    else
        dispatch_release(dispatch, task, (struct report){.ack_error = reason});
}

static void dispatch_receive_state(struct dispatch *dispatch, struct call *call)
{
    struct task *task = task_take(&call->acked);
    bool cancelled = call->result == CONSUMER_DONE &&
                     slice_is(answer_get(call->client.answer, "state").raw, "\"cancelled\"");
    dispatch_release(
        dispatch, task,
        (struct report){.cancelled = cancelled, .ack_error = cancelled ? NULL : task->ack_error});
}

static void dispatch_collect(struct dispatch *dispatch)
{
    for (struct task *task; (task = slots_take_finished(&dispatch->slots)) != NULL;) {
        task->running = false;
        reach_finish(&dispatch->reach, task);
        if (task->source == NULL) {
            task_free(task);
            continue;
        }
        dispatch_decide(dispatch, (struct event){.kind = EVENT_END, .task = task});
        source_report_pace(task->source, task->job.throttle_s > 0);
        task->source->troubled |= task->job.outcome != JOB_COMPLETED;
        if (task->job.lease_lost)
            dispatch_lose(dispatch, task, "its lease has ended");
        else
            dispatch_await_ack(dispatch, task);
    }
}

/* Where a pop gets only one message, each job has an ack of its own, which refills its slot.
 * A repeated ack fetches nothing, because each lost answer would strand further jobs. */
static bool dispatch_send_ack(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    struct tasks batch = TAILQ_HEAD_INITIALIZER(batch);
    size_t count = 0, result_bytes = 0;
    const char *group = NULL;
    bool repeats = false, alone = false;
    for (struct task *next, *task = TAILQ_FIRST(&dispatch->unacked);
         task != NULL && !alone && count < BATCH_ITEMS_MAX && result_bytes < BATCH_RESULT_BYTES;
         task = next) {
        next = TAILQ_NEXT(task, step);
        bool shares = task->repeated || source_allows_batches(task->source);
        if (!consumer_is_due(consumer, task->ack_due_ms) ||
            (group != NULL && strcmp(group, task->source->group) != 0))
            continue;
        group = task->source->group;
        if (count == 0 && shares && consumer->busy[CALL_ACK] >= BATCH_CALLS_MAX)
            return false;
        TAILQ_REMOVE(&dispatch->unacked, task, step);
        TAILQ_INSERT_TAIL(&batch, task, step);
        dispatch->occupied -= task->follower == NULL;
        result_bytes += task->job.result.text.n;
        repeats |= task->repeated;
        alone = count++ == 0 && !shares;
    }
    if (count > 0)
        consumer_ack(consumer, &batch,
                     fetch_with_ack(dispatch, group,
                                    repeats ? 0
                                    : alone ? 1
                                            : SIZE_MAX));
    return count > 0;
}

/* A failure ends the lease of the followers too, unless the queue retries later. */
static void dispatch_pass_slot(struct dispatch *dispatch, struct task *task, struct json_value item)
{
    struct task *follower = task->follower;
    if (follower == NULL || answer_is_true(item, "leaseReleased"))
        return;
    task->follower = NULL;
    follower->job.lease_end_ms = task->job.lease_end_ms;
    follower->renew_due_ms = task->renew_due_ms;
    /* The answer to a repeat does not tell whether the first ack released the lease. */
    dispatch_hold(dispatch, follower, !task->repeated && !task->source->pace.slowed);
}

static void dispatch_confirm(struct dispatch *dispatch, struct task *task, struct json_value item)
{
    if (task->job.outcome == JOB_UNSTARTED && task->number > 0) /* only now does the job wait */
        reach_report(&dispatch->reach, &task->job);
    dispatch_pass_slot(dispatch, task, item);
    dispatch_release(dispatch, task, (struct report){.dead = answer_is_true(item, "dlq")});
}

/* A body limit must not make finished jobs run again. False if the call had no result to drop. */
static bool dispatch_drop_results(const struct call *call)
{
    bool found = false;
    for (struct task *task = TAILQ_FIRST(&call->acked); task != NULL;
         task = TAILQ_NEXT(task, step)) {
        if (task->job.result.text.n == 0)
            continue;
        result_free(&task->job.result);
        task->job.result.dropped = found = true;
    }
    return found;
}

/* An ack is repeated for as long as the lease can last. */
static void dispatch_end_ack(struct dispatch *dispatch, struct call *call)
{
    struct json_value answer = call->client.answer;
    struct json_iter items = answer_each(answer, answer.type == JSON_ARRAY ? "" : "results");
    bool shortened = call->client.status == 413 && dispatch_drop_results(call);
    for (struct task *task; (task = task_take(&call->acked)) != NULL;) {
        struct json_value item;
        if (!json_next(&items, &item))
            item = (struct json_value){0};
        dispatch->occupied += task->follower == NULL;
        enum consumer_result result = consumer_judge_ack(&dispatch->consumer, call, item);
        if (result == CONSUMER_DONE) {
            dispatch_confirm(dispatch, task, item);
        } else if ((result == CONSUMER_REFUSED && !shortened) ||
                   clock_mono_ms() >= task->ack_end_ms || stop_reached(STOP_ABORT)) {
            dispatch_lose(dispatch, task, call->client.error.text);
        } else {
            task->repeated = true;
            task->ack_due_ms = clock_mono_ms() + CONSUMER_REPEAT_MS;
            TAILQ_INSERT_TAIL(&dispatch->unacked, task, step);
        }
    }
}

static void dispatch_receive(void *context, struct call *call)
{
    struct dispatch *dispatch = context;
    struct tasks found = TAILQ_HEAD_INITIALIZER(found);
    if (call->kind == CALL_OPTIONS)
        setup_receive_options(dispatch, call);
    else if (call->kind == CALL_GROUPS && call->search.slots == 0)
        setup_receive_groups(call);
    else if (call->kind == CALL_STATE)
        dispatch_receive_state(dispatch, call);
    else if (call->kind == CALL_RENEWAL)
        lease_end_renewal(call, &dispatch->policy.held);
    else if (call->kind == CALL_HEARTBEAT)
        heartbeat_end(&dispatch->heartbeat, call);
    else if (call->kind == CALL_ACK)
        dispatch_end_ack(dispatch, call);
    if (call->search.slots > 0)
        fetch_receive(dispatch, call, &found);
    for (struct task *task; (task = task_take(&found)) != NULL;)
        dispatch_hold(dispatch, task, true);
}

void *dispatch_run(void *argument)
{
    struct dispatch *dispatch = argument;
    struct consumer *consumer = &dispatch->consumer;
    do {
        consumer_wait(consumer, dispatch_receive, dispatch);
        dispatch_collect(dispatch);
        dispatch_start_waiting(dispatch);
        lease_renew_due(consumer, &dispatch->policy.held);
        while (consumer_has_room(consumer, CALL_ACK) && dispatch_send_ack(dispatch))
            continue;
        if (!stop_reached(STOP_DRAIN)) {
            reach_probe(&dispatch->reach, &dispatch->slots);
            if (setup_read(dispatch))
                fetch_start(dispatch);
        }
        heartbeat_check(dispatch);
    } while (!stop_reached(STOP_DRAIN) || !TAILQ_EMPTY(&dispatch->policy.held) ||
             consumer->reserved > 0 || dispatch->reach.probing);
    heartbeat_say_goodbye(dispatch);
    return NULL;
}
