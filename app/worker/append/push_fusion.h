/* The partitions of push fusion, and their waiting segments. Private. */
#ifndef WORKER_PUSH_FUSION_H
#define WORKER_PUSH_FUSION_H

#include "pg/pacer.h"
#include "worker/append/push_steps.h"

/* The items that will be one row of log_segments. */
struct push_segment {
    TAILQ_ENTRY(push_segment) link;
    struct push_partition *partition;
    struct push_item **items; /* owned array; the items belong to their requests */
    size_t count;
    struct table ids;         /* of its items; valid until it is closed */
    size_t bytes;             /* of the frames, uncompressed */
    uint64_t since_ms;        /* when its first item came */
    uint64_t deadline_ms;     /* its first request's; see PATIENCE_SPREAD_MS */
    bool closed;              /* takes no further items: it was sent once already */
    bool limited;             /* its queue has maxSize: it gets one try, without a search */
    bool search;              /* SQL has to look for its partition, or for duplicates */
    struct dedup_vouch vouch; /* valid without `search` */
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
    /* Requests share a segment or flush only if their deadlines differ by at most this. Otherwise
     * one that has long waited for a lock would shorten the time of later ones. */
    PATIENCE_SPREAD_MS = 1000,
};

struct push_fusion {
    struct worker *w;
    struct table partitions; /* struct push_partition, those with something waiting or in flight */
    TAILQ_HEAD(push_partitions, push_partition) ready; /* something waiting, nothing in flight */
    struct push_partition *last_small; /* bulk requests follow it in `ready`; may be NULL */
    struct loop_task fire_task;        /* sends the next flush; see push_dispatch.c */
    struct pacer pacer;                /* counts the flushes under way */
    uint64_t contested_until_ms;
    size_t waiting_bytes;           /* frames of all waiting segments */
    struct loop_timer turn_timer;   /* armed while another worker has a partition's turn */
    uint64_t waiting_slots;         /* workers to be told that a turn has ended */
    struct loop_timer expiry_timer; /* armed while anything is ready: the database may be away */
};

/* Makes w->push. The caller sets the callbacks of fire_task and turn_timer. */
void push_fusion_start(struct worker *w);

/* Takes a ready partition's oldest segment for a flush. */
struct push_segment *push_partition_take(struct push_fusion *fusion, struct push_partition *p);
/* Ends this worker's turn on the partition. If other workers wait for it, one of them is next. */
void push_turn_end(struct worker *w, struct push_partition *p);
/* The segment's transaction has ended, so the partition's next segment may go. */
void push_segment_landed(struct worker *w, struct push_segment *s);
/* Others are writing to the same partitions. For a moment, pushes gather for longer. */
void push_fusion_contested(struct worker *w);

/* Whether others did so lately. A flush without a search then has SQL check what they appended. */
bool push_fusion_expects_gaps(const struct worker *w);
/* Puts a segment that was not stored back at the head of its partition. */
void push_segment_again(struct worker *w, struct push_segment *s);
/* Spools its items, or turns them back if it is limited. The segment is empty afterwards. */
void push_spool_segment(struct worker *w, struct push_segment *s);
/* Turns back the items of a segment that was taken for a flush, and frees it. Their calls go on in
 * push_whole_add(). */
void push_segment_decline(struct worker *w, struct push_segment *s);
void push_segment_free(struct push_segment *s);
/* Its items and vouch for the store; valid while it belongs to its partition. */
struct store_segment push_segment_view(const struct push_segment *s);

/* Whether the database has been away long enough to spool a segment that came at since_ms. */
[[nodiscard]] bool push_outage(const struct worker *w, uint64_t since_ms);

#endif
