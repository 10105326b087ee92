/* Messages are judged in the order of their partition. The first one that cannot be judged ends its
 * partition's part of the batch, so nothing is skipped. */
#include "keeper/reader_batch.h"

#include "base/name_limits.h"
#include "keeper/copy_id.h"
#include "log/payload_parts.h"
#include "log/spread.h"
#include "pg/result.h"
#include "where/where.h"

#include <inttypes.h>

/* The columns of READER_CLAIM_COLUMNS. Those from CLAIM_READER on are in the last row. */
enum {
    CLAIM_PARTITION_ID,
    CLAIM_PARTITION,
    CLAIM_BATCH_END,
    CLAIM_BASE_OFFSET,
    CLAIM_START_INDEX,
    CLAIM_TAKE,
    CLAIM_BLOB,
    CLAIM_READER,
    CLAIM_SOURCE,
    CLAIM_CONDITION,
    CLAIM_PARTITION_BY,
    CLAIM_SPREAD,
    CLAIM_KEEPS_PARTITION,
    CLAIM_DEDUPS,
    CLAIM_ENCRYPTS,
    CLAIM_ROOM,
    CLAIM_HAS_MORE,
    CLAIM_REACHED,
    CLAIM_DEDUPS_BY_MESSAGE,
    CLAIM_CONDITION_VERSION,
};

#define OBSTACLE_FULL       "full"
#define OBSTACLE_NO_KEY     "no_key"
#define OBSTACLE_UNREADABLE "unreadable"

struct judge {
    struct reader_batch *batch;
    struct cipher *cipher;
    struct slice reader; /* its stored name */
    struct where where;
    struct field partition_by;
    bool has_partition_by, keeps_partition, dedups, dedups_by_message, encrypts;
    int32_t spread;
    size_t room;                  /* for copies */
    struct where_message message; /* the one that is being judged */
    struct arena scratch;         /* for that message, as are the two buffers */
    struct buf plain, stored;
};

/* Returns false. */
static bool judge_stop(struct judge *judge, const char *obstacle, int64_t offset,
                       const struct err *cause)
{
    judge->batch->obstacle = obstacle;
    return err_set(&judge->batch->detail, "offset %" PRId64 ": %s; partition \"%.*s\"", offset,
                   cause->text, SLICE_ARGS(judge->message.partition));
}

static bool judge_read_rules(struct judge *judge, const PGresult *r, int row, struct err *err)
{
    struct arena *arena = &judge->batch->copies.arena;
    judge->reader = pg_get_bytes(r, row, CLAIM_READER);
    judge->message.queue = pg_get_bytes(r, row, CLAIM_SOURCE);
    judge->spread = pg_get_int4(r, row, CLAIM_SPREAD);
    judge->room = (size_t)pg_get_int4(r, row, CLAIM_ROOM);
    judge->keeps_partition = pg_get_bool(r, row, CLAIM_KEEPS_PARTITION);
    judge->dedups = pg_get_bool(r, row, CLAIM_DEDUPS);
    judge->dedups_by_message = pg_get_bool(r, row, CLAIM_DEDUPS_BY_MESSAGE);
    judge->encrypts = pg_get_bool(r, row, CLAIM_ENCRYPTS);
    judge->has_partition_by = !pg_is_null(r, row, CLAIM_PARTITION_BY);
    if (judge->has_partition_by &&
        !field_parse(pg_get_bytes(r, row, CLAIM_PARTITION_BY), arena, &judge->partition_by, err))
        return err_prefix(err, "partitionBy");
    return where_parse_text(pg_get_bytes_or_empty(r, row, CLAIM_CONDITION), arena, &judge->where,
                            err) ||
           err_prefix(err, "where");
}

/* Sets the data of judge->message. */
static bool judge_open(struct judge *judge, const struct payload *payload, int64_t offset)
{
    struct err cause;
    uint64_t key;
    judge->message.data = payload->content;
    if (!payload->encrypted)
        return true;
    if (judge->cipher == NULL || cipher_lacks_key(judge->cipher, payload->content, &key)) {
        (void)err_set(&cause, "a host lacks the key of this message");
        return judge_stop(judge, OBSTACLE_NO_KEY, offset, &cause);
    }
    buf_clear(&judge->plain);
    if (!cipher_open(judge->cipher, payload->content, &judge->plain, &cause))
        return judge_stop(judge, OBSTACLE_UNREADABLE, offset, &cause);
    judge->message.data = buf_slice(&judge->plain);
    return true;
}

/* The partition as a client would name it. False if partitionBy leaves the message out. */
static bool judge_name_partition(struct judge *judge, struct slice *name)
{
    *name = judge->keeps_partition ? judge->message.partition : SLICE_LITERAL(DEFAULT_PARTITION);
    return !judge->has_partition_by ||
           (field_partition(&judge->partition_by, &judge->message, &judge->scratch, name) &&
            name->n <= NAME_MAX_BYTES);
}

/* Valid until the next call. */
static struct slice judge_pack(struct judge *judge, const struct payload *payload)
{
    struct attributes attributes = payload->attributes;
    attributes.retry = (struct slice){0};
    buf_clear(&judge->stored);
    if (judge->encrypts && !payload->encrypted)
        cipher_seal(judge->cipher, payload->content, &judge->stored);
    else
        buf_put_slice(&judge->stored, payload->content);
    attributes_append(&judge->stored, &attributes);
    return buf_slice(&judge->stored);
}

/* False if it cannot be judged or copied here. */
static bool judge_message(struct judge *judge, const struct frame *frame, int64_t offset)
{
    struct reader_batch *batch = judge->batch;
    struct payload payload;
    struct slice partition;
    struct err cause;
    payload_open(frame, &payload);
    if (payload.content.n == 0)
        payload.content = SLICE_LITERAL("null");
    judge->message.transaction_id = frame->transaction_id;
    judge->message.headers = payload.attributes.headers;
    if (!judge_open(judge, &payload, offset))
        return false;
    if (!where_holds(&judge->where, &judge->message, &judge->scratch))
        return true;
    if (!judge_name_partition(judge, &partition)) {
        batch->left_out++;
        return true;
    }
    if (judge->encrypts && judge->cipher == NULL) {
        (void)err_set(&cause, "a host lacks the key to encrypt the copy");
        return judge_stop(judge, OBSTACLE_NO_KEY, offset, &cause);
    }
    if (batch->copies.records == judge->room) {
        batch->is_full = true;
        if (batch->obstacle == NULL)
            batch->obstacle = OBSTACLE_FULL;
        return false;
    }
    struct slice id = frame->transaction_id;
    if (judge->dedups_by_message)
        id = copy_id_make(&judge->scratch, id, &frame->message_id);
    struct txn_hash hash = txn_hash_of(id);
    struct spool_record copy = {
        .message_id = frame->message_id,
        .queue = judge->reader,
        .partition =
            spread_partition(&judge->scratch, partition_label(partition), judge->spread, &hash),
        .transaction_id = id,
        .payload = judge_pack(judge, &payload)};
    if (!judge->dedups)
        spool_batch_append(&batch->copies, &copy);
    else if (!spool_batch_add(&batch->copies, &copy))
        batch->duplicates++;
    return true;
}

/* Judges the leased messages of the segment in a row. False if it had to stop. */
static bool judge_segment(struct judge *judge, const PGresult *r, int row,
                          struct segment_unpacker *unpacker, struct reader_ack *ack)
{
    int64_t offset = pg_get_int8(r, row, CLAIM_BASE_OFFSET);
    int64_t first = offset + pg_get_int4(r, row, CLAIM_START_INDEX);
    int64_t last = pg_get_int8(r, row, CLAIM_BATCH_END);
    struct segment_iter frames;
    struct frame frame;
    struct err cause;
    judge->message.partition = pg_get_bytes(r, row, CLAIM_PARTITION);
    if (!segment_open(unpacker, pg_get_bytes(r, row, CLAIM_BLOB), &frames, &cause))
        return judge_stop(judge, OBSTACLE_UNREADABLE, first, &cause);
    for (; offset <= last && segment_next(&frames, &frame); offset++) {
        if (offset < first)
            continue;
        bool judged = judge_message(judge, &frame, offset);
        arena_free(&judge->scratch);
        if (!judged)
            return false;
        ack->end = offset;
        ack->judged++;
        judge->batch->judged++;
    }
    if (offset >= first + pg_get_int4(r, row, CLAIM_TAKE))
        return true;
    (void)err_set(&cause, "the segment is damaged");
    return judge_stop(judge, OBSTACLE_UNREADABLE, offset > first ? offset : first, &cause);
}

static void batch_sort_acks(struct reader_batch *batch)
{
    for (size_t i = 0; i < batch->ack_count; i++) {
        struct reader_ack ack = batch->acks[i];
        if (ack.judged == 0)
            continue;
        batch->acks[i] = batch->acks[batch->acked_count];
        batch->acks[batch->acked_count++] = ack;
    }
}

void reader_batch_judge(struct reader_batch *batch, const PGresult *claim,
                        struct segment_unpacker *unpacker, struct cipher *cipher)
{
    int segments = PQntuples(claim) - 1;
    if (segments < 0)
        return;
    batch->is_full = pg_get_int4(claim, segments, CLAIM_ROOM) == 0;
    batch->has_more = pg_get_bool(claim, segments, CLAIM_HAS_MORE);
    batch->reached = pg_get_int8(claim, segments, CLAIM_REACHED);
    batch->condition_version = pg_get_int4(claim, segments, CLAIM_CONDITION_VERSION);
    batch->acks = arena_zarray(&batch->copies.arena, (size_t)segments + 1, sizeof *batch->acks);
    struct judge judge = {.batch = batch, .cipher = cipher};
    bool has_rules = judge_read_rules(&judge, claim, segments, &batch->detail);
    if (!has_rules)
        batch->obstacle = OBSTACLE_UNREADABLE;

    struct reader_ack *ack = NULL;
    bool goes_on = false;
    for (int row = 0; row < segments; row++) {
        struct uuid id = pg_get_uuid(claim, row, CLAIM_PARTITION_ID);
        if (ack == NULL || !uuid_equal(&id, &ack->partition_id)) {
            ack = &batch->acks[batch->ack_count++];
            ack->partition_id = id;
            goes_on = has_rules && !batch->is_full;
        }
        goes_on = goes_on && judge_segment(&judge, claim, row, unpacker, ack);
    }
    buf_free(&judge.plain);
    buf_free(&judge.stored);
    batch_sort_acks(batch);
}

void reader_batch_drop_duplicates(struct reader_batch *batch, size_t segment, const PGresult *r,
                                  int row)
{
    batch->duplicates += (int64_t)store_row_duplicates(r, row);
    spool_segment_drop_duplicates(batch->copies.segments[segment], r, row);
}

size_t reader_batch_view(struct reader_batch *batch)
{
    struct spool_batch *copies = &batch->copies;
    size_t filled = 0;
    for (size_t i = 0; i < copies->count; i++) {
        struct batch_segment *segment = copies->segments[i];
        if (segment->count == 0)
            continue;
        copies->segments[i] = copies->segments[filled];
        copies->segments[filled++] = segment;
    }
    spool_batch_view(copies, copies->segments, filled);
    return filled;
}

void reader_batch_clear(struct reader_batch *batch)
{
    spool_batch_clear(&batch->copies);
    *batch = (struct reader_batch){0};
}
