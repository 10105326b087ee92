/* The threads that call the handler, each for one task at a time. They never talk to the broker. */
#ifndef CTL_WORK_SLOT_H
#define CTL_WORK_SLOT_H

#include "ctl/work/consumer.h"
#include "ctl/work/handler.h"

#include <pthread.h>

struct slots {
    const struct handler *handler;
    struct consumer *consumer; /* is woken when a task has finished */
    pthread_t *threads;
    size_t count;
    atomic_uint running, crashes, shared_crashes; /* jobs; the last two only rise */
    pthread_mutex_t lock;                         /* guards the members below */
    pthread_cond_t changed;
    struct tasks given, finished;
    bool closing;
};

/* Returns 0, or the error number. Call slots_close() either way, when no task is left. */
[[nodiscard]] int slots_open(struct slots *slots, size_t count, const struct handler *handler,
                             struct consumer *consumer);
void slots_close(struct slots *slots);

/* A probe ends as JOB_COMPLETED or JOB_UNSTARTED. */
void slots_start(struct slots *slots, struct task *task);

/* NULL if no task has finished. */
struct task *slots_take_finished(struct slots *slots);

#endif
