/* When a shared statement may start: for pushes, pops, the batcher and the flusher.
 *
 * One statement in flight gathers the most, so the next normally starts when it ends. The size of
 * recent statements and the measured commit time can move that start:
 *
 *   - Small statements, slow commits: it starts early. The statement in flight only waits for the
 *     disk, and the next can often share its fsync.
 *   - Larger statements, slow commits: it waits for the clients that were just answered. They would
 *     otherwise miss it, so that two convoys take turns and each waits for two commits.
 *   - Larger claims or acks, slow commits, and nobody to wait for: it starts early too. With one
 *     statement of each kind in flight, each kind would get only every second fsync. Pushes may
 *     have the disk to themselves, and would then only delay each other.
 *   - Larger statements, several workers: it waits too. Each worker sees only a part of the load,
 *     and would commit that more often.
 *   - Larger statements, several hosts, fast commits: the same. Slow commits gather enough by
 *     themselves, and the wait would be long.
 *
 * Only some loads gain from an early start or from waiting for clients, so each is a trial that
 * pauses when it fails. */
#ifndef PG_PACER_H
#define PG_PACER_H

#include "pg/lane.h"

/* A statement that takes longer no longer holds back the next, because it may be blocked. */
enum { PACER_OVERLAP_MS = 20 };

struct pacer_trial {
    double pause;  /* in statements; grows with each failure, and shrinks with each success */
    unsigned left; /* of the current pause */
};

struct pacer {
    struct loop *loop;
    struct loop_task *task; /* fires the next statement */
    struct loop_timer timer;
    bool consumes; /* the owner sets it for claims and acks */
    unsigned in_flight;
    uint64_t fired_at_ms, fired_at_us;
    uint64_t before_us; /* when the statement before the last one started */
    size_t arrived;     /* requests since the last statement started */
    bool alone;         /* the last statement started while none was in flight */
    uint64_t commit_us; /* about the shortest recent statement; 0 without pacer_gather() */
    size_t usual;       /* the largest recent statement, in requests */
    unsigned shared;    /* statements for which the load still counts as shared */

    struct pacer_trial overlap;
    uint64_t starved_at_us; /* since when a request has found no connection; 0 if none has */
    bool missed;            /* see pacer_missed() */

    struct pacer_trial convoy;
    size_t answered;      /* the requests whose clients are awaited; 0 outside that trial */
    size_t expected;      /* arrivals that end the wait */
    uint64_t patience_us; /* the length of a wait that begins once there is something to send */
    uint64_t gather_until_us;
};

void pacer_init(struct pacer *f, struct loop *loop, struct loop_task *task);

/* Whether commits take so long that a statement may start early. */
bool pacer_commits_slowly(const struct pacer *f);

/* For a caller that has something to send. False: not now; the task is queued again when it may,
 * or the lane says when a connection is free. */
[[nodiscard]] bool pacer_may_start(struct pacer *f, const struct pg_lane *lane);
/* The same for a statement that may wait in its lane. */
[[nodiscard]] bool pacer_is_due(struct pacer *f);
/* Something is left to be sent: the task is queued when the next statement may start. */
void pacer_ask(struct pacer *f);
void pacer_started(struct pacer *f);
/* Before pacer_ended(): the statement has left a request unserved, perhaps because of a lock. */
void pacer_missed(struct pacer *f);
/* A statement counted by pacer_started() is over, retries included. */
void pacer_ended(struct pacer *f);

/* A statement has served this many requests. True if the next waits for more to arrive.
 * The batcher never calls this, so its statements never start early: transactions that overlap
 * wait for each other's locks. */
bool pacer_gather(struct pacer *f, size_t requests);
/* Somebody else commits a part of the same load. */
void pacer_shared(struct pacer *f);
/* Another host may do so. That counts only while commits are fast. */
void pacer_among_hosts(struct pacer *f);
void pacer_arrived(struct pacer *f, size_t requests);

#endif
