/* Hands tasks to the slots' threads, and back. */
#include "ctl/work/slot.h"

#include "base/named_timer.h"
#include "ctl/work/deadline.h"
#include "ctl/work/stop.h"

#include <stdlib.h>

/* The connections of a handler that dies all break within this time. */
enum { CRASH_SPREAD_MS = 250 };

/* It sleeps only once, unless a test holds the timer. */
static void slot_await_crashes(void)
{
    uint64_t start_ms = clock_mono_ms();
    while (clock_mono_ms() - start_ms < named_timer_ms("crash-spread", CRASH_SPREAD_MS) &&
           stop_sleep(STOP_ABORT, CRASH_SPREAD_MS))
        continue;
}

static void slot_handle_job(struct slots *slots, struct task *task)
{
    const struct handler *handler = slots->handler;
    struct job *job = &task->job;
    uint64_t start_ms = clock_mono_ms();
    unsigned crashes = slots->crashes, shared_crashes = slots->shared_crashes;
    slots->running++;
    handler->run(handler, job);
    task->duration_ms = clock_mono_ms() - start_ms;
    if (job->outcome == JOB_COMPLETED)
        result_finish(&job->result);
    else
        result_free(&job->result);
    task->answered =
        job->outcome != JOB_UNAVAILABLE && job->outcome != JOB_UNSTARTED &&
        job->outcome != JOB_STOPPED &&
        (handler->timeout_s == 0 || task->duration_ms < (uint64_t)handler->timeout_s * SECOND_MS);
    bool crashed = job->outcome == JOB_UNAVAILABLE &&
                   (job->fault == FAULT_HANGUP || job->fault == FAULT_CRASH);
    bool first = crashed && slots->crashes++ == crashes;
    if (crashed && !first)
        slots->shared_crashes++;
    if (--slots->running > 0 && first)
        slot_await_crashes();
    task->shared_crash = crashed && slots->shared_crashes != shared_crashes;
}

static void slot_handle(struct slots *slots, struct task *task)
{
    struct err err;
    if (task->source != NULL)
        slot_handle_job(slots, task);
    else if (!slots->handler->probe(slots->handler, &err))
        job_end(&task->job, JOB_UNSTARTED, "%s", err.text);
}

/* NULL when the slots close. */
static struct task *slot_await_task(struct slots *slots)
{
    pthread_mutex_lock(&slots->lock);
    while (TAILQ_EMPTY(&slots->given) && !slots->closing)
        pthread_cond_wait(&slots->changed, &slots->lock);
    struct task *task = task_take(&slots->given);
    pthread_mutex_unlock(&slots->lock);
    return task;
}

static void *slot_run(void *argument)
{
    struct slots *slots = argument;
    for (struct task *task; (task = slot_await_task(slots)) != NULL;) {
        slot_handle(slots, task);
        pthread_mutex_lock(&slots->lock);
        bool first = TAILQ_EMPTY(&slots->finished);
        TAILQ_INSERT_TAIL(&slots->finished, task, step);
        pthread_mutex_unlock(&slots->lock);
        if (first)
            consumer_wake(slots->consumer);
    }
    return NULL;
}

int slots_open(struct slots *slots, size_t count, const struct handler *handler,
               struct consumer *consumer)
{
    *slots = (struct slots){
        .handler = handler,
        .consumer = consumer,
        .threads = mem_zalloc(count * sizeof *slots->threads),
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .changed = PTHREAD_COND_INITIALIZER,
    };
    TAILQ_INIT(&slots->given);
    TAILQ_INIT(&slots->finished);
    for (; slots->count < count; slots->count++) {
        int error = pthread_create(&slots->threads[slots->count], NULL, slot_run, slots);
        if (error != 0)
            return error;
    }
    return 0;
}

void slots_close(struct slots *slots)
{
    pthread_mutex_lock(&slots->lock);
    slots->closing = true;
    pthread_mutex_unlock(&slots->lock);
    pthread_cond_broadcast(&slots->changed);
    while (slots->count > 0)
        pthread_join(slots->threads[--slots->count], NULL);
    free(slots->threads);
}

void slots_start(struct slots *slots, struct task *task)
{
    pthread_mutex_lock(&slots->lock);
    TAILQ_INSERT_TAIL(&slots->given, task, step);
    pthread_mutex_unlock(&slots->lock);
    pthread_cond_signal(&slots->changed);
}

struct task *slots_take_finished(struct slots *slots)
{
    pthread_mutex_lock(&slots->lock);
    struct task *task = task_take(&slots->finished);
    pthread_mutex_unlock(&slots->lock);
    return task;
}
