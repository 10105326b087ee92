/* When a shared statement may start: for pushes, pops and the batcher.
 *
 * One statement in flight gathers the most; a second one starts
 * only when the first has taken longer than usual, so that a blocked statement does not hold up
 * the lane. Fewer, larger commits at no loss of latency: PostgreSQL would have to wait for the
 * same disk anyway. */
#ifndef WORKER_PACER_H
#define WORKER_PACER_H

#include "worker/core/worker.h"

/* A statement that takes longer no longer holds back the next. */
enum { PACER_OVERLAP_MS = 20 };

struct pacer {
    struct worker *w;
    struct pg_lane **lane;  /* of the worker; made after the pacer */
    struct loop_task *task; /* fires the next statement */
    struct loop_timer overlap_timer;
    unsigned in_flight;
    uint64_t fired_at_ms, fired_at_us;
    /* See pacer_gather(). */
    uint64_t gather_until_us;
    unsigned shared; /* statements for which the load still counts as shared */
    size_t usual;    /* the largest recent statement, in requests */
    size_t expected; /* arrivals that end the wait */
};

void pacer_init(struct pacer *f, struct worker *w, struct pg_lane **lane, struct loop_task *task);

/* False: not now; the task is queued again when it may. */
MUST_CHECK bool pacer_may_start(struct pacer *f);
/* The same for a statement that may wait in its lane. It needs no `lane`. */
MUST_CHECK bool pacer_is_due(struct pacer *f);
/* Something is left to be sent: the task is queued when the next statement may start. */
void pacer_ask(struct pacer *f);
void pacer_started(struct pacer *f);
/* A statement counted by pacer_started() is over, retries included. */
void pacer_ended(struct pacer *f);

enum pacer_kind { PACER_PUSH, PACER_CLAIM };

/* A statement has served this many requests. While several workers share a load, each sees only a
 * part of it and would commit that more often. The next statement then waits until the usual number
 * of requests has arrived, at most twice as long as this one took. A lone worker, a light load and
 * a large batch never wait. */
void pacer_gather(struct pacer *f, enum pacer_kind kind, size_t requests);
/* Somebody else commits a part of the same load. pacer_gather() notices workers of this host. */
void pacer_shared(struct pacer *f);
void pacer_arrived(struct pacer *f, size_t requests);

#endif
