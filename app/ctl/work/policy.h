/* Decides when a queue is asked for jobs, when a job starts, and what its failure costs. It does no
 * I/O and reads no clock, so tests/unit/ctl/work_policy_test.c drives it from tables of events.
 * README.md explains the rules. */
#ifndef CTL_WORK_POLICY_H
#define CTL_WORK_POLICY_H

#include "ctl/work/task.h"

/* The owner sets the public members, and the others start zeroed. */
struct policy {
    struct tasks held; /* from their pop to the answer to their ack; the owner keeps the list */
    size_t slot_count, source_count;

    /* Private. */
    uint64_t suspect_crash_ms;  /* when a suspect last crashed */
    const struct task *pausing; /* the job for which fetching pauses, or NULL */
    uint64_t pause_end_ms;      /* of the latest pause; NEVER until that job starts */
    uint64_t pauses_start_ms;   /* of the first pause in the latest series */
};

enum event_kind {
    EVENT_FETCH,   /* a slot is free for `source`: GO or WAIT */
    EVENT_START,   /* `task` was delivered, or has been waiting: GO, WAIT or GIVE_BACK */
    EVENT_END,     /* the handler has ended `task`; its outcome and delay become final */
    EVENT_RELEASE, /* `task` leaves the runner */
    EVENT_EMPTY,   /* --until-empty would leave `source`: GO, WAIT or GIVE_UP */
};

struct event {
    enum event_kind kind;
    uint64_t now_ms;
    struct source *source;
    struct task *task;
    bool fetching; /* START: a request that may bring jobs is under way */
    bool dead;     /* RELEASE: it has become a dead letter */
};

enum action {
    ACTION_GO,
    ACTION_WAIT,      /* ask again after another event, or at `until_ms` */
    ACTION_GIVE_BACK, /* for the job's delay_s */
    ACTION_GIVE_UP,   /* the handler is down, and jobs remain */
};

struct decision {
    enum action action;
    uint64_t until_ms; /* of ACTION_WAIT; NEVER if time alone does not end it */
};

/* Also updates the event's task, and the pace of its queue. */
struct decision policy_decide(struct policy *policy, const struct event *event);

#endif
