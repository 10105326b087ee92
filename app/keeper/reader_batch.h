/* One claim for a reading queue: judges its messages, and holds the copies and the acks until they
 * are committed. It runs no statement. */
#ifndef KEEPER_READER_BATCH_H
#define KEEPER_READER_BATCH_H

#include "keeper/filter_runs.h"
#include "keeper/reader_ids.h"
#include "keeper/reader_verdicts.h"

/* What reader_batch_judge() reads of reader_claim_v1. */
#define READER_CLAIM_COLUMNS                                                                       \
    "partition_id, partition, batch_end, base_offset, start_idx, take, blob, reader, source,"      \
    " spread, dedups, encrypts, room, has_more, reached, until_epoch, copies, condition,"          \
    " condition_version, partition_by, keeps_partition, dedup_by, is_filter"

/* A leased partition of the source. */
struct reader_ack {
    struct uuid partition_id;
    int64_t end;    /* the last offset that was judged */
    int32_t judged; /* messages; 0 = its lease must be given back */
};

/* Zero-initialise to start. */
struct reader_batch {
    struct spool_batch copies;
    struct reader_ids ids;   /* of the copies */
    struct filter_runs runs; /* in place of those two, for a filtered group */
    struct reader_ack *acks; /* in the arena of the copies */
    size_t ack_count;
    size_t acked_count;        /* the first of them, in which messages were judged */
    int32_t judged;            /* messages */
    int32_t condition_version; /* of the current condition */
    int32_t counted, matched;  /* messages that it has judged, and its matches */
    bool is_full;              /* the reader has no room for another copy */
    bool is_costly;            /* it has used up the work of a turn */
    bool has_more;             /* another claim may get more at once */
    int64_t reached;           /* where the next claim goes on in the work list */
    /* Why some messages were not judged, as reader_obstacle_v1 takes it; NULL = all were. */
    const char *obstacle;
    struct err detail;
};

/* Fills an empty batch from the result of a claim for this place. It stops when the work of a turn
 * is used up, but always judges a message or one of its conditions. cipher may be NULL. */
void reader_batch_judge(struct reader_batch *batch, const PGresult *claim, int64_t group_id,
                        struct reader_verdicts *verdicts, struct segment_unpacker *unpacker,
                        struct cipher *cipher);

/* Sets copies.views to the segments that have copies, and returns their number. */
size_t reader_batch_view(struct reader_batch *batch);

void reader_batch_clear(struct reader_batch *batch);

#endif
