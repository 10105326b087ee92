/* Appending to the log: packs messages into segments, asks the dedup index, binds the parameters
 * and notes the result in the index. Callers run the statement, and keep their own rules for
 * duplicates and retries. Nothing here fails; an impossible result from SQL ends the process.
 * See README.md for vouches, suspects and news. */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include "log/segment.h"
#include "pg/params.h"
#include "shm/dedup.h"
#include "shm/slots.h"

#include <libpq-fe.h>

enum { STORE_TELL_MAX = 4096 }; /* hashes that a result may report of one partition; 64 kB */

/* The parts of a process that a write uses, all borrowed. The scratch parts hold nothing between
 * two calls, so one thread's statements can share them. */
struct store {
    struct shm *index; /* NULL: the dedup index is off */
    struct slot_counters *counters;
    struct segment_packer *packer;
    struct buf *hashes;              /* scratch */
    struct dedup_suspects *suspects; /* scratch */
    /* Looks up a queue's retentionBytes in `limits`. NULL: each segment states its byte_limit. */
    int64_t (*byte_limit)(const void *limits, struct slice queue);
    const void *limits;
};

/* The slices are borrowed. */
struct store_message {
    struct slice transaction_id;
    struct slice payload; /* as it is stored: sealed, with its attributes */
    struct uuid id;
    struct txn_hash hash; /* of transaction_id */
};

/* The messages that one statement appends to one partition. It borrows the caller's list, which
 * must not change between binding and noting. */
struct store_segment {
    struct slice queue, partition;
    const void *list;
    size_t count;
    /* Returns message `i` of the list. NULL: the list is an array of struct store_message. */
    const struct store_message *(*message)(const void *list, size_t i);
    int64_t byte_limit;       /* the retentionBytes of its queue; 0 = none */
    bool probe;               /* of delayed items: SQL looks for their ids, and stores nothing */
    struct dedup_vouch vouch; /* that SQL was given; store_bind() sets it */
};

/* Bytes of the message's frame, before compression. */
static inline size_t store_message_bytes(const struct store_message *m)
{
    return sizeof(uint32_t) + FRAME_MIN_BODY + m->transaction_id.n + m->payload.n;
}

/* The message as a segment of its own. Valid until the packer's next use. */
struct slice store_message_pack(struct segment_packer *packer, const struct store_message *m);

/* The optional fields of queen.segments. The counts and hashes are always bound. */
enum store_fields {
    STORE_FRAMES_ONLY = 0,
    STORE_NAMES = 1,
    STORE_VOUCHES = 2,  /* with the partition ids; the caller has set them from store_vouch() */
    STORE_SUSPECTS = 4, /* for store_bind() */
};

/* Binds two parameters: the segments (PG_COMPOSITE) and their blobs (PG_BYTEA_ARRAY). */
void store_bind_segments(struct store store, const struct store_segment *segments, size_t count,
                         enum store_fields fields, struct pg_params *params);

/* Asks the dedup index, and binds the first five parameters of log_push_multi_v1: p_segments,
 * p_blobs, p_request_id, p_retry and p_tell.
 * retry: an earlier try under this request id may have committed. */
#define STORE_TYPES PG_COMPOSITE, PG_BYTEA_ARRAY, PG_UUID, PG_BOOL, PG_INT4
void store_bind(struct store store, struct store_segment *segments, size_t count,
                const struct uuid *request_id, bool retry, struct pg_params *params);

/* Returns a vouch without suspects. It covers no offset (from > upto) if it is bare, or if the
 * index cannot rule out duplicates. */
struct dedup_vouch store_vouch(struct store store, const struct store_segment *segment);

/* Results. A statement selects these columns first; there is one row for each segment. */
#define STORE_COLUMNS                                                                              \
    "ordinal, status, dup_index, dup_offset, partition_id, base_offset, created_at, accepted,"     \
    " told, unknown_at, behind"
enum {
    STORE_ORDINAL,
    STORE_STATUS,
    STORE_DUP_INDEX,  /* the messages that exist already, ascending from 0 */
    STORE_DUP_OFFSET, /* where each of them is */
    STORE_PARTITION_ID,
    STORE_BASE,
    STORE_CREATED,
    STORE_ACCEPTED,
    STORE_TOLD,
    STORE_UNKNOWN,
    STORE_BEHIND,
    STORE_COLUMN_COUNT
};

/* In STORE_DUP_OFFSET: the original is a delayed push that still waits. */
#define STORE_OFFSET_WAITING (INT64_C(1) << 62)

/* Returns the index of the row's segment among the `count` that were bound. */
size_t store_row_segment(const PGresult *r, int row, size_t count);

/* Returns how many of the segment's messages exist already. Unless that is 0, none was stored. */
size_t store_row_duplicates(const PGresult *r, int row);

/* With p_unlimited: nothing was stored, because the segment's queue has maxSize in effect. */
bool store_row_is_limited(const PGresult *r, int row);

/* With p_expected: nothing was stored, because the segment would have begun at STORE_BASE, or
 * in the partition STORE_PARTITION_ID, or because of the next. */
bool store_row_is_conflict(const PGresult *r, int row);

/* With p_previous_ts: the log has lost the record that the segment's writer has read last. */
bool store_row_history_changed(const PGresult *r, int row);

/* Returns false if the row has no news. news->told is valid as long as the result. */
[[nodiscard]] bool store_row_news(const PGresult *r, int row, struct dedup_news *news);

/* After the commit: tells the dedup index of the segment's row. Returns whether the row shows that
 * others have appended to the partition since the vouch. */
bool store_note_row(struct store store, const struct store_segment *segment, const PGresult *r,
                    int row);

/* The same for a segment that was stored by a statement without STORE_COLUMNS. news.stored is
 * ignored. */
void store_note(struct store store, const struct store_segment *segment, struct dedup_news news);

#endif
