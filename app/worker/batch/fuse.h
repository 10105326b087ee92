/* When a fused statement may start. One statement in flight gathers the most; a second one starts
 * only when the first has taken longer than usual, so that a blocked statement does not hold up
 * the lane. Fewer, larger commits at no loss of latency: PostgreSQL would have to wait for the
 * same disk anyway. */
#ifndef WORKER_FUSE_H
#define WORKER_FUSE_H

#include "worker/core/worker.h"

struct fuse {
    struct worker *w;
    struct pg_lane **lane;  /* of the worker; made after the fuse */
    struct loop_task *task; /* fires the next statement */
    struct loop_timer overlap_timer;
    unsigned in_flight;
    uint64_t fired_at_ms, fired_at_us;
    /* See fuse_gather(). */
    uint64_t gather_until_us;
    unsigned shared; /* statements for which the load still counts as shared */
    size_t usual;    /* the largest recent statement, in requests */
    size_t expected; /* arrivals that end the wait */
};

void fuse_init(struct fuse *f, struct worker *w, struct pg_lane **lane, struct loop_task *task);

/* False: not now; the task is queued again when it may. */
MUST_CHECK bool fuse_may_fire(struct fuse *f);
/* The same for a statement that may wait in its lane. It needs no `lane`. */
MUST_CHECK bool fuse_is_due(struct fuse *f);
/* Something is left to be sent: the task is queued when the next statement may start. */
void fuse_ask(struct fuse *f);
void fuse_fired(struct fuse *f);
/* A statement counted by fuse_fired() is over, retries included. */
void fuse_ended(struct fuse *f);

enum fuse_kind { FUSE_PUSH, FUSE_CLAIM };

/* A statement has served this many requests. While several workers share a load, each sees only a
 * part of it and would commit that more often. The next statement then waits until the usual number
 * of requests has arrived, at most twice as long as this one took. A lone worker, a light load and
 * a large batch never wait. */
void fuse_gather(struct fuse *f, enum fuse_kind kind, size_t requests);
/* Somebody else commits a part of the same load. fuse_gather() notices workers of this host. */
void fuse_shared(struct fuse *f);
void fuse_arrived(struct fuse *f, size_t requests);

#endif
