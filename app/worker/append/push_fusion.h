/* Inside of push fusion: partitions and their waiting segments. */
#ifndef WORKER_PUSH_FUSION_H
#define WORKER_PUSH_FUSION_H

#include "pg/pacer.h"
#include "worker/append/push_settle.h"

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
    bool limited;             /* its queue has maxSize: it gets one try, as a known segment */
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
    /* Requests share a deadline only with those that came within: what waits behind a lock for
     * long must neither hurry those that come later, nor wait as long as they may. */
    PATIENCE_SPREAD_MS = 1000,
};

struct push_fusion {
    struct worker *w;
    struct table partitions; /* struct push_partition, those with something waiting or in flight */
    TAILQ_HEAD(push_partitions, push_partition) ready; /* something waiting, nothing in flight */
    struct push_partition *last_small; /* behind it, those of bulk requests; NULL: all are */
    struct loop_task fire_task;        /* sends the next flush; see push_dispatch.c */
    struct pacer pacer;                  /* counts the flushes under way */
    uint64_t contested_until_ms;
    size_t waiting_bytes;           /* frames of all waiting segments */
    struct loop_timer turn_timer;   /* armed while another worker has a partition's turn */
    uint64_t waiting_slots;         /* workers to be told that a turn has ended */
    struct loop_timer expiry_timer; /* armed while anything is ready: the database may be away */
};

/* Makes w->push, but for the functions of its fire_task and turn_timer. */
void push_fusion_start(struct worker *w);

/* Takes a ready partition's oldest segment for a flush. */
struct push_segment *push_partition_take(struct push_fusion *fusion, struct push_partition *p);
/* The partition's flight is over; when other workers wait for the turn, one of them is next. */
void push_turn_end(struct worker *w, struct push_partition *p);
/* The segment's transaction has been decided: lets the partition's next segment go. */
void push_segment_landed(struct worker *w, struct push_segment *s);
/* Others are writing to the same partitions. For a moment, large segments skip the attempt
 * without a search, which would be turned down. */
void push_fusion_contested(struct worker *w);

/* Whether that was so lately. A known flush then has SQL check what others have appended. */
bool push_fusion_expects_gaps(const struct worker *w);
/* Puts it back at the head of its partition: some items are left to be stored. */
void push_segment_again(struct worker *w, struct push_segment *s);
/* Settles all its items. */
void push_segment_fail(struct push_segment *s, enum push_status status, const char *why);
/* Spools all items of the segment, which is empty then. A limited one is turned back instead. */
void push_spool_segment(struct worker *w, struct push_segment *s, enum push_status otherwise);
/* Empties a segment whose queue has a limit: its requests go on in push_whole_add(). */
void push_segment_turn_back(struct worker *w, struct push_segment *s);
/* The same for a segment that was taken for a flush, which is then freed. */
void push_segment_decline(struct worker *w, struct push_segment *s);
void push_segment_free(struct push_segment *s);
/* Its items and vouch for the store; valid while it belongs to its partition. */
struct store_segment push_segment_view(const struct push_segment *s);

/* The database is away, and has been for long enough to spool what came at since_ms and was not
 * sent. */
[[nodiscard]] bool push_outage(const struct worker *w, uint64_t since_ms);

#endif
