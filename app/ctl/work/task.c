/* Turns the messages of a pop into tasks, and tasks into the items of an ack. */
#include "ctl/work/task.h"

#include "ctl/work/deadline.h"
#include "ctl/work/lease.h"
#include "wire/json_write.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

void task_read_pop(struct tasks *tasks, struct source *source, struct json_value answer,
                   int64_t lease_s)
{
    struct json_iter messages = answer_each(answer, "messages");
    struct task *previous = NULL;
    struct slice previous_partition = {0};
    for (struct json_value message; json_next(&messages, &message);) {
        struct slice partition = answer_get(message, "partitionId").raw;
        bool follows = previous != NULL && slice_equal(partition, previous_partition);
        struct task *task = mem_zalloc(sizeof *task);
        task->job.message = message;
        task->job.message.raw = arena_copy(&task->job.arena, message.raw);
        task->job.lease_s = lease_s;
        task->source = source;
        struct slice id = answer_get(message, "id").raw;
        task->id = XXH3_64bits(id.p, id.n);
        task->expiries = answer_int(message, "leaseExpiries");
        task->attempt = answer_int(message, "deliveryAttempt");
        task->streak = streak_read(answer_text(&task->job.arena, message, "lastError"));
        source->troubled |= task->attempt > 1;
        task->lease_id = answer_text(&task->job.arena, message, "leaseId");
        task->ordered = source_note_message(source, message, follows);
        task->cancellable = slice_is(answer_get(message, "partition").raw, "\"Default\"");
        lease_confirm(task, clock_mono_ms());
        if (follows)
            previous->follower = task;
        else
            TAILQ_INSERT_TAIL(tasks, task, step);
        previous = task;
        previous_partition = partition;
    }
}

struct task *task_take(struct tasks *tasks)
{
    struct task *task = TAILQ_FIRST(tasks);
    if (task != NULL)
        TAILQ_REMOVE(tasks, task, step);
    return task;
}

/* Whether an ended task certainly never reached the handler, and so counts as no attempt. */
static bool task_is_unstarted(const struct task *task)
{
    if (task->job.outcome == JOB_STOPPED)
        return task->number == 0;
    return task->job.outcome == JOB_UNSTARTED && !task->job.was_sent;
}

void task_write_ack(struct buf *body, const struct task *task)
{
    static const char *const ids[] = {"transactionId", "partitionId", "offset", "leaseId"};
    static const char *const statuses[] = {
        [JOB_COMPLETED] = "completed", [JOB_FAILED] = "failed",   [JOB_DEAD] = "dlq",
        [JOB_UNAVAILABLE] = "retry",   [JOB_POSTPONED] = "retry", [JOB_UNSTARTED] = "retry",
        [JOB_STOPPED] = "retry",
    };
    const struct job *job = &task->job;
    buf_printf(body, "{\"status\":\"%s\"", statuses[job->outcome]);
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        buf_printf(body, ",\"%s\":", ids[i]);
        buf_put_slice(body, answer_get(job->message, ids[i]).raw);
    }
    if (job->outcome == JOB_FAILED || job->outcome == JOB_DEAD || job->outcome == JOB_UNAVAILABLE) {
        BUF_PUT_LITERAL(body, ",\"error\":");
        if (job->outcome == JOB_UNAVAILABLE)
            streak_write(body, buf_slice(&job->error), task->streak);
        else
            json_write_string(body, buf_slice(&job->error));
    }
    if (task_is_unstarted(task))
        BUF_PUT_LITERAL(body, ",\"unstarted\":true");
    if (job->result.text.n > 0) {
        BUF_PUT_LITERAL(body, ",\"result\":");
        buf_put_slice(body, buf_slice(&job->result.text));
    }
    if (job->delay_s > 0 && strcmp(statuses[job->outcome], "retry") == 0)
        buf_printf(body, ",\"delaySeconds\":%lld", (long long)job->delay_s);
    buf_putc(body, '}');
}

void task_free(struct task *task)
{
    while (task != NULL) {
        struct task *follower = task->follower;
        job_free(&task->job);
        free(task);
        task = follower;
    }
}
