/* One batch of spooled records, grouped into one segment per partition. */
#ifndef KEEPER_SPOOL_BATCH_H
#define KEEPER_SPOOL_BATCH_H

#include "base/arena.h"
#include "base/table.h"
#include "log/cipher.h"
#include "log/spool.h"
#include "store/store.h"

struct batch_item {
    struct store_message message; /* its bytes are in the batch's arena */
    int64_t time_us;
    size_t place; /* among the batch's records */
};

struct batch_segment {
    struct table_node node;
    struct slice queue, partition; /* in the batch's arena */
    struct batch_item *items;      /* without those that were found to be duplicates */
    size_t count;
    int64_t byte_limit; /* as in struct store_segment */
    bool settled;
    bool refused; /* in this round, for a reason that may be PostgreSQL's own */
};

struct spool_batch {
    struct arena arena;
    struct table table; /* segments by names */
    struct batch_segment **segments;
    size_t count;
    struct store_segment *views; /* see spool_batch_view() */
    struct table ids;            /* every (partition, transaction id) of it */
    size_t records, bytes;
    uint64_t spread_digest; /* of what spool_batch_spread() has done; 0 = nothing */
};

/* Zero-initialise to start. Empties it again. */
void spool_batch_clear(struct spool_batch *b);

/* The segment of the record's partition, which it adds if need be. */
struct batch_segment *spool_batch_segment(struct spool_batch *b, const struct spool_record *r);

/* Adds a copy of the record. False, and nothing is added, when the batch already has its
 * transaction id for this partition: whether it is a duplicate is decided after the first one is
 * committed, since it depends on the queue's dedup window. */
[[nodiscard]] bool spool_batch_add(struct spool_batch *b, const struct spool_record *record);

/* Adds a copy even if its transaction id repeats, for a queue without a dedup window. */
void spool_batch_append(struct spool_batch *b, const struct spool_record *record);

/* Sets the byte_limit of the segment that has this record. */
void spool_batch_limit(struct spool_batch *b, const struct spool_record *record, int64_t bytes);

/* Moves the items of a segment for Default to the segments of their partitions, which it adds to
 * the batch if need be. No segment may have been sent. dedups: the queue has a dedup window.
 * is_ordered: it exists and is no job queue, so items for the job partition are moved too. A worker
 * binds a task's items for that partition when it cannot look up their queue. */
void spool_batch_spread(struct spool_batch *b, struct batch_segment *s, int32_t spread, bool dedups,
                        bool is_ordered);

/* Restores the order of the spool in segments that spool_batch_spread() has added to. */
void spool_batch_order(struct spool_batch *b);

/* Sets b->views to these segments of the batch, for the statement that stores them. */
void spool_batch_view(struct spool_batch *b, struct batch_segment *const *segments, size_t count);

/* Encrypts the segment's plain payloads. False if it has any and cipher is NULL. */
[[nodiscard]] bool spool_batch_seal(struct spool_batch *b, struct batch_segment *s,
                                    struct cipher *cipher);

/* Removes the items that a row with STORE_COLUMNS names as duplicates. */
void spool_segment_drop_duplicates(struct batch_segment *s, const PGresult *r, int row);

/* Appends its items as spool records. */
void spool_segment_records(const struct batch_segment *s, struct buf *out);

#endif
