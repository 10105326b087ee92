/* The life of a job, from the answer of its pop to its report. */
#include "ctl/work/dispatch.h"

#include "ctl/work/deadline.h"
#include "ctl/work/fetch.h"
#include "ctl/work/lease.h"
#include "ctl/work/report.h"
#include "ctl/work/stop.h"

#include <stdlib.h>

enum {
    BATCH_CALLS_MAX = 2, /* jobs that finish during these acks share the next one */
    BATCH_ITEMS_MAX = 250,
};

bool dispatch_open(struct dispatch *dispatch, const struct options *options,
                   const struct handler *handler)
{
    size_t count = (size_t)options->argument_count + 1;
    *dispatch = (struct dispatch){
        .sources = mem_zalloc(count * sizeof *dispatch->sources),
        .source_count = count,
        .slot_count = (size_t)options_number(options, OPT_CONCURRENCY, 1),
        .json = options->value[OPT_JSON] != NULL,
        .until_empty = options->value[OPT_UNTIL_EMPTY] != NULL,
    };
    TAILQ_INIT(&dispatch->held);
    TAILQ_INIT(&dispatch->unacked);
    for (size_t i = 0; i < count; i++)
        source_open(&dispatch->sources[i], options_operand(options, (int)i));
    /* A URL is not probed yet, because its server would log a connection without a request. */
    pace_open(&dispatch->pace, handler->timeout_s, options->value[OPT_POST] == NULL);
    return consumer_open(&dispatch->consumer, options);
}

void dispatch_close(struct dispatch *dispatch)
{
    consumer_close(&dispatch->consumer);
    free(dispatch->sources);
}

static void dispatch_await_ack(struct dispatch *dispatch, struct task *task)
{
    task->ack_end_ms = clock_mono_ms() + (uint64_t)task->job.lease_s * SECOND_MS;
    TAILQ_INSERT_TAIL(&dispatch->unacked, task, step);
}

/* Starts the job, or gives it back. */
static void dispatch_hold(struct dispatch *dispatch, struct task *task, bool may_start)
{
    TAILQ_INSERT_TAIL(&dispatch->held, task, held);
    dispatch->occupied++;
    task->running = may_start && !stop_reached(STOP_DRAIN);
    if (task->running) {
        pace_start(&dispatch->pace, task);
        slots_start(&dispatch->slots, task);
    } else {
        job_end(&task->job, may_start ? JOB_STOPPED : JOB_UNSTARTED, "the worker is stopping");
        dispatch_await_ack(dispatch, task);
    }
}

static void dispatch_release(struct dispatch *dispatch, struct task *task, struct report report)
{
    report.queue = dispatch->source_count > 1 ? task->source->name : NULL;
    report.duration_ms = task->duration_ms;
    if (task->job.outcome != JOB_UNSTARTED)
        report_job(&task->job, &report, dispatch->json);
    TAILQ_REMOVE(&dispatch->held, task, held);
    dispatch->occupied--;
    task_free(task);
}

static void dispatch_collect(struct dispatch *dispatch)
{
    for (struct task *task; (task = slots_take_finished(&dispatch->slots)) != NULL;) {
        task->running = false;
        pace_finish(&dispatch->pace, task);
        if (task->source == NULL) {
            dispatch->probing = false;
            task_free(task);
        } else if (task->job.lease_lost) {
            dispatch_release(dispatch, task, (struct report){.ack_error = "its lease has ended"});
        } else {
            dispatch_await_ack(dispatch, task);
        }
    }
}

/* Where a pop gets only one message, each job has an ack of its own, which refills its slot.
 * A repeated ack fetches nothing, because each lost answer would strand further jobs. */
static bool dispatch_send_ack(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    struct tasks batch = TAILQ_HEAD_INITIALIZER(batch);
    size_t count = 0;
    bool repeats = false, alone = false;
    for (struct task *next, *task = TAILQ_FIRST(&dispatch->unacked);
         task != NULL && !alone && count < BATCH_ITEMS_MAX; task = next) {
        next = TAILQ_NEXT(task, step);
        bool shares = task->repeated || source_allows_batches(task->source);
        if (!consumer_is_due(consumer, task->ack_due_ms))
            continue;
        if (count == 0 && shares && consumer->busy[CALL_ACK] >= BATCH_CALLS_MAX)
            return false;
        TAILQ_REMOVE(&dispatch->unacked, task, step);
        TAILQ_INSERT_TAIL(&batch, task, step);
        dispatch->occupied -= task->follower == NULL;
        repeats |= task->repeated;
        alone = count++ == 0 && !shares;
    }
    if (count > 0)
        consumer_ack(consumer, &batch,
                     fetch_with_ack(dispatch, repeats ? 0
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
    dispatch_hold(dispatch, follower, !task->repeated && !dispatch->pace.slowed);
}

/* An ack is repeated for as long as the lease can last. */
static void dispatch_end_ack(struct dispatch *dispatch, struct call *call)
{
    struct json_value answer = call->client.answer;
    struct json_iter items = answer_each(answer, answer.type == JSON_ARRAY ? "" : "results");
    for (struct task *task; (task = task_take(&call->acked)) != NULL;) {
        struct json_value item;
        if (!json_next(&items, &item))
            item = (struct json_value){0};
        dispatch->occupied += task->follower == NULL;
        enum consumer_result result = consumer_judge_ack(&dispatch->consumer, call, item);
        if (result == CONSUMER_DONE) {
            pace_acked(&dispatch->pace, task);
            dispatch_pass_slot(dispatch, task, item);
            dispatch_release(dispatch, task, (struct report){.dead = answer_is_true(item, "dlq")});
        } else if (result == CONSUMER_REFUSED || clock_mono_ms() >= task->ack_end_ms ||
                   stop_reached(STOP_ABORT)) {
            dispatch_release(dispatch, task, (struct report){.ack_error = call->client.error.text});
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
        source_learn(call->search.source, &call->client, call->start_ms);
    else if (call->kind == CALL_RENEWAL)
        lease_end_renewal(call, &dispatch->held);
    else if (call->kind == CALL_ACK)
        dispatch_end_ack(dispatch, call);
    if (call->search.slots > 0)
        fetch_receive(dispatch, call, &found);
    for (struct task *task; (task = task_take(&found)) != NULL;)
        dispatch_hold(dispatch, task, true);
}

static void dispatch_probe(struct dispatch *dispatch)
{
    if (!dispatch->pace.unreachable || dispatch->probing ||
        !consumer_is_due(&dispatch->consumer, dispatch->pace.due_ms))
        return;
    dispatch->probing = true;
    slots_start(&dispatch->slots, mem_zalloc(sizeof(struct task)));
}

void *dispatch_run(void *argument)
{
    struct dispatch *dispatch = argument;
    struct consumer *consumer = &dispatch->consumer;
    do {
        consumer_wait(consumer, dispatch_receive, dispatch);
        dispatch_collect(dispatch);
        lease_renew_due(consumer, &dispatch->held);
        while (consumer_has_room(consumer, CALL_ACK) && dispatch_send_ack(dispatch))
            continue;
        if (!stop_reached(STOP_DRAIN)) {
            dispatch_probe(dispatch);
            fetch_start(dispatch);
        }
    } while (!stop_reached(STOP_DRAIN) || !TAILQ_EMPTY(&dispatch->held) || consumer->reserved > 0 ||
             dispatch->probing);
    return NULL;
}
