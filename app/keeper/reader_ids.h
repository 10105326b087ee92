/* The transaction ids of the copies in a batch. A copy whose id belongs to another message gets
 * ID~MESSAGEID (log/copy_id.h). One whose id belongs to the same message is a duplicate. It runs no
 * statement. */
#ifndef KEEPER_READER_IDS_H
#define KEEPER_READER_IDS_H

#include "keeper/spool_batch.h"

/* What reader_ids_settle() reads of reader_holders_v1. */
#define READER_HOLDER_COLUMNS "ordinal, base_offset, blob"

/* A copy whose id a stored message holds. */
struct taken_id {
    struct batch_segment *segment;
    size_t item;
    struct uuid partition_id;
    int64_t offset; /* of the holder */
};

/* All arrays are in the arena of the copies. */
struct reader_ids {
    struct spool_batch *copies;
    struct copy_state *states; /* by the place of a copy */
    struct taken_id *taken;    /* their holders must be looked up */
    size_t taken_count;
    int64_t duplicates;
};

/* room: the most copies that will be added. */
void reader_ids_init(struct reader_ids *ids, struct spool_batch *copies, size_t room);

/* Adds a copy for a reader with a dedup window. merges: if its id is taken, it is a duplicate. */
void reader_ids_add(struct reader_ids *ids, struct spool_record copy, bool merges);

/* Notes the duplicates that a row of the commit names. Call reader_ids_settle() after the last. */
void reader_ids_note_taken(struct reader_ids *ids, struct batch_segment *segment, const PGresult *r,
                           int row);

/* Renames or drops the noted copies. `holders` is the result for `taken`, or NULL if that is empty.
 * A copy that the result does not reach stays as it is, so the next commit names it again. */
void reader_ids_settle(struct reader_ids *ids, const PGresult *holders,
                       struct segment_unpacker *unpacker);

#endif
