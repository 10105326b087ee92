/* The life of a job. Its handler runs in a further thread, so that neither a slow handler nor a
 * slow broker delays the other. */
#include "ctl/work/slot.h"

#include "ctl/remote/terminal.h"
#include "ctl/work/deadline.h"
#include "ctl/work/report.h"
#include "ctl/work/stop.h"

enum { RENEWALS_PER_LEASE = 3, REPEAT_MS = 500, EMPTY_POLL_MIN_MS = 1000 };

struct call {
    const struct handler *handler;
    struct job *job;
};

static void *slot_call_handler(void *argument)
{
    const struct call *call = argument;
    call->handler->run(call->handler, call->job);
    return NULL;
}

static void slot_handle(struct slot *slot, struct job *job)
{
    struct call call = {slot->shared->handler, job};
    pthread_t thread;
    int error = pthread_create(&thread, NULL, slot_call_handler, &call);
    if (error != 0) {
        job_end(job, JOB_UNSTARTED, "cannot start a thread: %s", strerror(error));
        return;
    }
    int64_t interval_ms = job->lease_s * SECOND_MS / RENEWALS_PER_LEASE;
    struct timespec due = deadline_after(interval_ms);
    while (pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &due) != 0) {
        due = deadline_after(interval_ms);
        if (!job->lease_lost && !consumer_renew(&slot->shared->consumer, &slot->client, job) &&
            interval_ms > REPEAT_MS)
            due = deadline_after(REPEAT_MS);
    }
}

/* Repeats the ack for as long as the lease can last. Returns the reason if it is not confirmed. */
static const char *slot_ack(struct slot *slot, const struct job *job, bool *dead)
{
    if (job->lease_lost)
        return "its lease has ended";
    uint64_t end_ms = clock_mono_ms() + (uint64_t)job->lease_s * SECOND_MS;
    enum consumer_result result;
    do
        result = consumer_ack(&slot->shared->consumer, &slot->client, job, dead);
    while (result == CONSUMER_UNAVAILABLE && clock_mono_ms() < end_ms &&
           stop_sleep(STOP_ABORT, REPEAT_MS));
    return result == CONSUMER_DONE ? NULL : slot->client.error.text;
}

/* False if the handler is unavailable. */
static bool slot_do_job(struct slot *slot, struct job *job)
{
    struct slot_shared *shared = slot->shared;
    uint64_t start_ms = clock_mono_ms();
    if (stop_reached(STOP_DRAIN))
        job_end(job, JOB_STOPPED, "the worker is stopping");
    else
        slot_handle(slot, job);
    struct report report = {.duration_ms = clock_mono_ms() - start_ms};
    report.ack_error = slot_ack(slot, job, &report.dead);
    if (job->outcome == JOB_UNSTARTED) {
        outage_report(&shared->handler_outage, arena_cstr(&job->arena, buf_slice(&job->error)));
        return false;
    }
    if (job->outcome != JOB_STOPPED)
        outage_end(&shared->handler_outage);
    report_job(job, &report, shared->json);
    return true;
}

/* During an outage of the handler, no job is taken just to find out whether it is over. Each
 * delivery would raise the job's attempt number, and count towards the queue's rateLimit. */
static bool slot_handler_is_ready(struct slot_shared *shared)
{
    struct err err;
    if (!outage_lasts(&shared->handler_outage) || shared->handler->probe(shared->handler, &err))
        return true;
    outage_report(&shared->handler_outage, err.text);
    return false;
}

/* False if the slot should pause before its next pop. */
static bool slot_take_job(struct slot *slot)
{
    struct job job = {0};
    uint64_t start_ms = clock_mono_ms();
    enum consumer_result result = consumer_pop(&slot->shared->consumer, &slot->client, &job);
    if (result == CONSUMER_REFUSED && !atomic_exchange(&slot->shared->refused, true)) {
        stop_with_failure(slot->client.exit_code);
        (void)terminal_error("%s", slot->client.error.text);
    }
    if (result == CONSUMER_EMPTY) /* during pop maintenance, the broker answers at once */
        stop_sleep(STOP_DRAIN, EMPTY_POLL_MIN_MS - (int64_t)(clock_mono_ms() - start_ms));
    bool well = result == CONSUMER_DONE ? slot_do_job(slot, &job) : result == CONSUMER_EMPTY;
    job_free(&job);
    return well;
}

void *slot_run(void *argument)
{
    struct slot *slot = argument;
    for (int64_t pause_ms = 0; !stop_reached(STOP_DRAIN);) {
        bool well = slot_handler_is_ready(slot->shared) && slot_take_job(slot);
        pause_ms = well ? 0 : outage_next_pause_ms(pause_ms);
        if (!well)
            stop_sleep(STOP_DRAIN, pause_ms);
    }
    return NULL;
}
