/* The statement that stores the segments of many partitions. Private. */
#ifndef WORKER_PUSH_FLUSH_H
#define WORKER_PUSH_FLUSH_H

#include "worker/append/push_fusion.h"

enum push_flush_kind {
    FLUSH_SEARCH, /* log_push_multi_v1 looks for the partitions and for duplicates */
    /* Every segment has a vouch without suspects, so log_allocate_v1 stores it as it is. */
    FLUSH_VOUCHED,
    /* The same with a check of maxSize. What it does not store is turned back. Other queues do not
     * share it, because it waits for the locks of the limits. */
    FLUSH_LIMITED,
    FLUSH_KINDS,
};

/* One transaction. */
struct push_flush {
    struct pg_job job;
    struct worker *w;
    enum push_flush_kind kind;
    struct pop_handover *lost;     /* leases of an earlier try, which may have committed; or NULL */
    struct pop_handover *handover; /* calls that wait for its segments, or NULL */
    struct uuid request_id;        /* the same over all retries */
    bool retry;                    /* an earlier try may have committed */
    uint64_t deadline_ms;          /* the earliest of its segments' */
    struct loop_timer retry_timer;
    unsigned tries; /* pg_retry_ms() */
    size_t count, bytes;
    struct push_segment *segments[FLUSH_MAX_SEGMENTS];
};

struct push_flush *push_flush_new(struct worker *w, enum push_flush_kind kind);
/* The flush settles or returns its segments, and frees itself. */
void push_flush_submit(struct push_flush *flush);

#endif
