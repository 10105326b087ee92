/* Inside of push fusion: partitions, their waiting segments, flushes. */
#ifndef WORKER_PUSH_FUSION_H
#define WORKER_PUSH_FUSION_H

#include "worker/batch/fuse.h"
#include "worker/push/push.h"

/* A segment to be: the items that will be one log_segments row. */
struct push_segment {
    TAILQ_ENTRY(push_segment) link;
    struct push_partition *partition;
    struct push_item **items; /* owned array; the items belong to their requests */
    size_t count, cap;
    uint32_t *index; /* see push_fusion.c; NULL while small */
    size_t index_mask;
    size_t bytes;             /* of the frames, uncompressed */
    uint64_t since_ms;        /* its first item came then */
    uint64_t deadline_ms;     /* its first request's; see PATIENCE_SPREAD_MS */
    bool closed;              /* takes no further items: it was sent once already */
    bool search;              /* SQL has to look for its partition, or for duplicates */
    struct dedup_vouch vouch; /* unless it has to */
};

TAILQ_HEAD(push_segments, push_segment);

struct push_partition {
    struct table_node node;
    TAILQ_ENTRY(push_partition) link; /* in the ready list */
    struct slice queue, partition;    /* point into names */
    struct push_segments waiting;
    bool in_flight;      /* at most one segment of a partition is being committed */
    uint64_t yields_ms;  /* until then, another worker is next */
    uint64_t blocked_ms; /* other workers have had the turn since; 0 = this one had it last */
    bool is_ready;
    char names[];
};

enum {
    FLUSH_MAX_SEGMENTS = 256,
    PUSH_LOCK_MS = 1000, /* a flush waits so long for a partition that others have locked */
};

/* One transaction. */
struct push_flush {
    struct pg_job job;
    struct worker *w;
    /* Every partition is known by its id, and none of the hashes occurs in it: log_allocate_v1
     * stores them as they are. Otherwise log_push_multi_v1 looks. */
    bool known;
    struct pop_handover *lost;     /* leases of an earlier try, which may have committed; or NULL */
    struct pop_handover *handover; /* only if known: calls that wait for its segments; or NULL */
    struct uuid request_id;        /* the same over all retries (contract 1, section 7) */
    bool retry;                    /* an earlier try may have committed */
    uint64_t deadline_ms;          /* the earliest of its segments' */
    struct loop_timer retry_timer;
    unsigned tries; /* pg_retry_ms() */
    size_t count, bytes;
    struct push_segment *segments[FLUSH_MAX_SEGMENTS];
};

struct push_flush *push_flush_new(struct worker *w, bool known);
void push_flush_submit(struct push_flush *flush);

/* The segment's transaction has been decided: lets the partition's next segment go. */
void push_segment_landed(struct worker *w, struct push_segment *s);
/* Sends the oldest ready segments, now. */
void push_fusion_fire(struct worker *w);
/* Another worker's turn has ended. */
void push_fusion_turn(struct worker *w);
/* Others are writing to the same partitions. For a moment, flushes skip the attempt without a
 * search, which would be turned down. */
void push_fusion_contested(struct worker *w);
/* Puts it back at the head of its partition: some items are left to be stored. */
void push_segment_again(struct worker *w, struct push_segment *s);
/* Settles all its items. */
void push_segment_fail(struct push_segment *s, enum push_status status, const char *why);
/* Spools all items of the segment, which is empty then. */
void push_spool_segment(struct worker *w, struct push_segment *s, enum push_status otherwise);
/* Empties a segment whose queue has a limit: its requests go on in push_whole_add(). */
void push_segment_turn_back(struct worker *w, struct push_segment *s);
void push_segment_free(struct push_segment *s);
/* Its items and vouch for the store; valid while it belongs to its partition. */
struct store_segment push_segment_view(const struct push_segment *s);

/* Counts the flushes under way. */
struct fuse *push_fuse(struct worker *w);
/* The database is away, and has been for long enough to spool what came at since_ms and was not
 * sent. */
MUST_CHECK bool push_outage(const struct worker *w, uint64_t since_ms);

/* The push lane has a free connection. */
void push_fusion_lane_idle(void *worker);

#endif
