/* Storing a batch through log_push_multi_v1: what the drains of the spool and the outbox share. */
#ifndef KEEPER_BATCH_STORE_H
#define KEEPER_BATCH_STORE_H

#include "keeper/hints.h"
#include "keeper/spool_batch.h"

#define STORE_PARAMS "$1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17"
#define STORE_TYPES                                                                                \
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_BYTEA_ARRAY, PG_INT8_ARRAY, PG_BYTEA_ARRAY,    \
        PG_UUID, PG_BOOL, PG_INT8_ARRAY, PG_UUID_ARRAY, DEDUP_TIMES_TYPES, DEDUP_SUSPECTS_TYPES,   \
        PG_INT4
#define STORE_COLUMNS                                                                              \
    "ordinal, status, dup_index, partition_id, base_offset, created_at, accepted, told, "          \
    "unknown_at, behind"
enum { STORE_ORDINAL, STORE_STATUS, STORE_DUP_INDEX, STORE_NEWS };
enum { VERDICT_DUPLICATE = 2 };

struct batch_store {
    struct keeper *keeper;
    struct segment_packer *packer;
    struct batch_segment *const *segments; /* of the statement that runs; the caller's array */
    struct dedup_vouch *vouches;           /* for them */
    size_t count;
    struct dedup_suspects suspects; /* scratch */
    struct buf hashes;              /* scratch */
};

void batch_store_init(struct batch_store *store, struct keeper *keeper);
void batch_store_free(struct batch_store *store);

/* Appends STORE_PARAMS. retry: an earlier try under this id may have committed. */
void batch_store_bind(struct batch_store *store, struct batch_segment *const *segments,
                      size_t count, const struct uuid *id, bool retry, struct pg_params *params);

/* Tells the dedup index of a result. Call it before any item is marked as stored. */
void batch_store_note(struct batch_store *store, const PGresult *r);

/* Wakes the polls that wait for the batch's partitions. */
void batch_store_wake(struct hints *hints, const struct spool_batch *batch);

#endif
