/* A job from its pop to its ack, as the dispatcher sees it. */
#ifndef CTL_WORK_TASK_H
#define CTL_WORK_TASK_H

#include "ctl/work/job.h"
#include "ctl/work/source.h"
#include "ctl/work/streak.h"

#include <sys/queue.h>

struct task {
    struct job job;        /* its arena and result belong to a slot while `running` */
    struct source *source; /* NULL = no job, but a probe of the handler */
    const char *lease_id;  /* the jobs of one pop share it */
    bool ordered;          /* it holds up the later messages of its partition */
    bool cancellable;      /* it has no named partition; `ordered` may rest on stale options */
    uint64_t id;           /* a hash of the message's id */
    int64_t attempt;       /* its deliveries, with this one */
    int64_t expiries;      /* of its earlier leases */
    struct streak streak;  /* from its last error; a failure of JOB_UNAVAILABLE updates it */
    bool suspect;          /* it has started, and may have caused earlier crashes */
    uint64_t trial_ms;     /* for how long other suspects wait for it; 0 = it has no trial */
    bool waiting;          /* in its slot, until it may start */
    bool running;
    bool answered;                   /* the handler itself ended it, in time */
    bool shared_crash;               /* it crashed or hung up, and so did a job beside it */
    bool repeated;                   /* an earlier ack was not confirmed */
    const char *ack_error;           /* why its outcome was not stored, or NULL */
    uint64_t number;                 /* rises with each job of its queue that starts */
    uint64_t start_ms, duration_ms;  /* of its handler */
    uint64_t renew_due_ms;           /* NEVER during a renewal */
    uint64_t ack_due_ms, ack_end_ms; /* the earliest and the latest time to repeat its ack */
    struct task *follower;           /* the partition's next message from the same pop; owned */
    TAILQ_ENTRY(task) step; /* in the list of what it waits for: a slot, a request or an answer */
    TAILQ_ENTRY(task) held; /* in the list of all tasks whose lease is kept */
};

TAILQ_HEAD(tasks, task);

/* Appends a task for each partition in a pop's answer. */
void task_read_pop(struct tasks *tasks, struct source *source, struct json_value answer,
                   int64_t lease_s);

/* Removes the first task of a `step` list. NULL if it is empty. */
struct task *task_take(struct tasks *tasks);

/* Writes its item of an ack. */
void task_write_ack(struct buf *body, const struct task *task);

/* Frees its followers too. */
void task_free(struct task *task);

#endif
