/* When a lease is renewed, and when a job has lost it. */
#include "ctl/work/lease.h"

#include "ctl/work/deadline.h"

enum {
    RENEWALS_PER_LEASE = 3,
    /* A renewal reveals a cancel. With the wait before SIGKILL, this stays under ten seconds. */
    CANCEL_CHECK_MS = 5000,
};

static uint64_t lease_interval_ms(const struct task *task)
{
    uint64_t ms = (uint64_t)task->job.lease_s * SECOND_MS / RENEWALS_PER_LEASE;
    return task->cancellable && ms > CANCEL_CHECK_MS ? CANCEL_CHECK_MS : ms;
}

void lease_confirm(struct task *task, uint64_t at_ms)
{
    task->job.lease_end_ms = at_ms + (uint64_t)task->job.lease_s * SECOND_MS;
    task->renew_due_ms = at_ms + lease_interval_ms(task);
}

void lease_renew_due(struct consumer *consumer, const struct tasks *held)
{
    for (const struct task *task = TAILQ_FIRST(held); task != NULL; task = TAILQ_NEXT(task, held)) {
        if (task->job.lease_lost || !consumer_is_due(consumer, task->renew_due_ms) ||
            !consumer_has_room(consumer, CALL_RENEWAL))
            continue;
        consumer_renew(consumer, task);
        for (struct task *each = TAILQ_FIRST(held); each != NULL; each = TAILQ_NEXT(each, held))
            if (strcmp(each->lease_id, task->lease_id) == 0)
                each->renew_due_ms = NEVER;
    }
}

/* A lease of ordered messages has no list. */
static bool renewal_lists(struct slice jobs, const struct task *task)
{
    struct slice own = answer_get(task->job.message, "partitionId").raw;
    return jobs.n == 0 || memmem(jobs.p, jobs.n, own.p, own.n) != NULL;
}

void lease_note_delivery(const struct task *delivered, const struct tasks *held)
{
    if (delivered->attempt <= 1)
        return;
    struct slice partition = answer_get(delivered->job.message, "partitionId").raw;
    for (struct task *task = TAILQ_FIRST(held); task != NULL; task = TAILQ_NEXT(task, held))
        if (task->id == delivered->id && (task->running || task->waiting) &&
            slice_equal(partition, answer_get(task->job.message, "partitionId").raw))
            task->job.lease_lost = true;
}

void lease_end_renewal(const struct call *call, const struct tasks *held)
{
    bool renewed = answer_is_true(call->client.answer, "success");
    struct slice jobs = answer_get(call->client.answer, "jobs").raw;
    for (struct task *task = TAILQ_FIRST(held); task != NULL; task = TAILQ_NEXT(task, held)) {
        if (strcmp(task->lease_id, call->lease_id) != 0)
            continue;
        uint64_t pause_ms = lease_interval_ms(task);
        if (call->result != CONSUMER_DONE)
            task->renew_due_ms =
                clock_mono_ms() + (pause_ms < CONSUMER_REPEAT_MS ? pause_ms : CONSUMER_REPEAT_MS);
        else if (renewed && renewal_lists(jobs, task))
            lease_confirm(task, call->start_ms);
        else if (task->running ||
                 task->waiting) /* otherwise its own ack may have ended the lease */
            task->job.lease_lost = true;
    }
}
