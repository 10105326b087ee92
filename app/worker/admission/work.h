/* The kinds of work that a route can be. The kind decides a request's class, its database lane and
 * how it is admitted. */
#ifndef WORKER_WORK_H
#define WORKER_WORK_H

#include "shm/refusals.h"
#include "worker/core/worker.h"

enum work {
    WORK_ACK,     /* acks of messages */
    WORK_RENEWAL, /* renewals of leases and locks, releases of locks, ephemeral acks */
    WORK_PUSH,
    WORK_TRANSACTION,
    WORK_KEYS, /* key/value, lock acquisitions, timers, traces, ephemeral pushes */
    WORK_STREAM,
    WORK_POP,
    WORK_EPHEMERAL_POP,
    WORK_FETCH,
    WORK_LARGE_FETCH, /* no route: a fetch whose answer turned out to be large */

    WORK_CONTROL,    /* one row: a queue's options, a switch, a message */
    WORK_GLANCE,     /* the state of one queue, which is quick to read unless the queue is large */
    WORK_REPORT,     /* listings and figures */
    WORK_LARGE_PAGE, /* no route: a listing whose page turned out to be large */
    WORK_BULK,       /* changes of many rows: delete, clear, purge, seek, replay */
    WORK_WATCH,      /* health and metrics */
    WORK_KINDS,
};

enum work_pace {
    PACE_LANE,  /* starts while its lane has few statements queued */
    PACE_FUSED, /* mostly fused elsewhere, so only the number that run is limited */
    PACE_SLOW,  /* may run for long, so it starts only when its lane has nothing queued */
    PACE_FREE,  /* never waits in a line */
};

/* The largest answers of a kind, which decide when its statements wait for memory. */
enum work_answers {
    ANSWERS_SMALL, /* never: they hold no payloads, or the handler asks answer_room.h itself */
    ANSWERS_ITEMS, /* the payloads that a request names */
    ANSWERS_PAGES, /* a page of payloads */
};

struct work_rules {
    enum request_class kind;
    enum work_pace pace;
    enum pg_line line; /* in its lane */
    bool patient;      /* its line is not cut short */
    bool reads;        /* changes nothing, so a running statement can be cancelled */
    enum work_answers answers;
};

const struct work_rules *work_rules(enum work work);
struct pg_lane *work_lane(const struct worker *w, enum work work);

/* pg_call_init() with the work's lane, line and wait for memory. */
void work_call_init(struct worker *w, enum work work, struct pg_call *call, uint64_t deadline_ms);

#endif
