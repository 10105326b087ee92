/* Messages are judged in the order of their partition. The first one that cannot be judged ends its
 * partition's part of the batch, so nothing is skipped. */
#include "keeper/reader_batch.h"

#include "base/name_limits.h"
#include "base/table.h"
#include "log/copy_id.h"
#include "log/payload_parts.h"
#include "log/spread.h"
#include "pg/result.h"
#include "where/where.h"

#include <inttypes.h>

/* The columns of READER_CLAIM_COLUMNS. Those from CLAIM_READER on are in the last row, and those
 * from CLAIM_UNTIL_EPOCH on also in that of a segment with an earlier rule. */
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
    CLAIM_SPREAD,
    CLAIM_DEDUPS,
    CLAIM_ENCRYPTS,
    CLAIM_ROOM,
    CLAIM_HAS_MORE,
    CLAIM_REACHED,
    CLAIM_UNTIL_EPOCH,
    CLAIM_COPIES,
    CLAIM_CONDITION,
    CLAIM_CONDITION_VERSION,
    CLAIM_PARTITION_BY,
    CLAIM_KEEPS_PARTITION,
    CLAIM_DEDUP_BY,
    CLAIM_IS_FILTER,
};

enum {
    /* The work of a turn: each message counts with its size, and again for each condition. */
    TURN_BYTES = 16 << 20,
    /* From this size on, a turn may end between two conditions of a message. */
    LARGE_BYTES = TURN_BYTES / WHERE_MAX_CONDITIONS,
};

#define OBSTACLE_FULL       "full"
#define OBSTACLE_NO_KEY     "no_key"
#define OBSTACLE_UNREADABLE "unreadable"

/* The options that held when a message was stored. */
struct rule {
    struct arena arena;
    int64_t until_epoch; /* 0 = they are the current ones */
    struct where where;
    uint64_t condition_hash;
    struct field partition_by;
    bool is_valid, copies, counts, has_partition_by, keeps_partition;
    bool merges, extends_ids; /* dedupBy is transactionId, or message */
};

struct judge {
    struct reader_batch *batch;
    struct cipher *cipher;
    int64_t group_id;
    struct reader_verdicts *verdicts;
    struct where_cost cost; /* of the turn so far */
    struct slice reader;    /* its stored name */
    struct rule rule;
    bool dedups, encrypts;
    int32_t spread;
    size_t room;                  /* for copies */
    struct where_message message; /* the one that is being judged */
    struct filter_origin origin;  /* of that message */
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

static void judge_read_reader(struct judge *judge, const PGresult *r, int row)
{
    judge->reader = pg_get_bytes(r, row, CLAIM_READER);
    judge->message.queue = pg_get_bytes(r, row, CLAIM_SOURCE);
    judge->spread = pg_get_int4(r, row, CLAIM_SPREAD);
    judge->room = (size_t)pg_get_int4(r, row, CLAIM_ROOM);
    judge->dedups = pg_get_bool(r, row, CLAIM_DEDUPS);
    judge->encrypts = pg_get_bool(r, row, CLAIM_ENCRYPTS);
    if (pg_get_bool(r, row, CLAIM_IS_FILTER))
        judge->batch->runs.hidden = arena_copy(&judge->batch->runs.arena, judge->reader);
}

static bool rule_read(struct rule *rule, const PGresult *r, int row, struct err *err)
{
    struct slice dedup_by = pg_get_bytes_or_empty(r, row, CLAIM_DEDUP_BY);
    rule->merges = slice_is(dedup_by, "transactionId");
    rule->extends_ids = slice_is(dedup_by, "message");
    rule->copies = pg_get_bool(r, row, CLAIM_COPIES);
    rule->keeps_partition = pg_get_bool(r, row, CLAIM_KEEPS_PARTITION);
    rule->has_partition_by = !pg_is_null(r, row, CLAIM_PARTITION_BY);
    if (rule->has_partition_by && !field_parse(pg_get_bytes(r, row, CLAIM_PARTITION_BY),
                                               &rule->arena, &rule->partition_by, err))
        return err_prefix(err, "partitionBy");
    struct slice condition = pg_get_bytes_or_empty(r, row, CLAIM_CONDITION);
    rule->condition_hash = table_hash(condition, (struct slice){0});
    return where_parse_stored(condition, &rule->arena, &rule->where, err) ||
           err_prefix(err, "where");
}

/* Sets judge->rule to that of the segment in a row. Call it for each row in turn. */
static void judge_choose_rule(struct judge *judge, const PGresult *r, int row)
{
    struct rule *rule = &judge->rule;
    bool is_current = pg_is_null(r, row, CLAIM_UNTIL_EPOCH);
    int64_t until_epoch = is_current ? 0 : pg_get_int8(r, row, CLAIM_UNTIL_EPOCH);
    if (row > 0 && until_epoch == rule->until_epoch)
        return;
    int rule_row = is_current ? PQntuples(r) - 1 : row;
    arena_free(&rule->arena);
    rule->until_epoch = until_epoch;
    rule->counts =
        pg_get_int4(r, rule_row, CLAIM_CONDITION_VERSION) == judge->batch->condition_version;
    rule->is_valid = rule_read(rule, r, rule_row, &judge->batch->detail);
    if (!rule->is_valid)
        judge->batch->obstacle = OBSTACLE_UNREADABLE;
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

/* The partition as a client would name it. */
static struct slice judge_name_partition(struct judge *judge)
{
    const struct rule *rule = &judge->rule;
    struct slice name;
    if (!rule->has_partition_by)
        return rule->keeps_partition ? judge->message.partition : SLICE_LITERAL(DEFAULT_PARTITION);
    bool is_named = field_partition(&rule->partition_by, &judge->message, &judge->scratch, &name) &&
                    name.n <= NAME_MAX_BYTES;
    return is_named ? name : judge->message.partition;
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

static void judge_copy_for_reader(struct judge *judge, const struct frame *frame,
                                  const struct payload *payload)
{
    struct reader_batch *batch = judge->batch;
    struct slice id = frame->transaction_id;
    if (judge->rule.extends_ids)
        id = copy_id_make(&judge->scratch, id, &frame->message_id);
    struct txn_hash hash = txn_hash_of(id);
    struct slice partition = judge_name_partition(judge);
    struct spool_record copy = {
        .message_id = frame->message_id,
        .queue = judge->reader,
        .partition =
            spread_partition(&judge->scratch, partition_label(partition), judge->spread, &hash),
        .transaction_id = id,
        .payload = judge_pack(judge, payload)};
    if (judge->dedups)
        reader_ids_add(&batch->ids, copy, judge->rule.merges);
    else
        spool_batch_append(&batch->copies, &copy);
}

static void judge_copy_for_group(struct judge *judge, const struct frame *frame,
                                 const struct payload *payload, int64_t offset)
{
    struct store_message copy = {.transaction_id = frame->transaction_id,
                                 .payload = judge_pack(judge, payload),
                                 .id = frame->message_id,
                                 .hash = txn_hash_of(frame->transaction_id)};
    judge->origin.offset = offset;
    filter_runs_add(&judge->batch->runs, copy, judge->origin);
}

static bool judge_has_work_left(const struct judge *judge)
{
    return judge->cost.bytes < TURN_BYTES;
}

static enum where_result judge_conditions(struct judge *judge, const struct frame *frame,
                                          int64_t offset)
{
    const struct verdicts_key key = {.group_id = judge->group_id,
                                     .condition_hash = judge->rule.condition_hash,
                                     .partition_id = judge->origin.partition_id,
                                     .message_id = frame->message_id,
                                     .offset = offset};
    size_t size = judge->message.data.n + judge->message.headers.n;
    struct where_verdicts verdicts = {0};
    judge->cost.limit = SIZE_MAX;
    if (size >= LARGE_BYTES) {
        verdicts = reader_verdicts_take(judge->verdicts, &key);
        judge->cost.limit = TURN_BYTES;
    }
    enum where_result result =
        where_judge(&judge->rule.where, &judge->message, &verdicts, &judge->cost, &judge->scratch);
    /* The last condition on a huge message may have outlasted the lease. */
    if (result == WHERE_UNDECIDED || size >= TURN_BYTES)
        reader_verdicts_keep(judge->verdicts, &key, verdicts);
    judge->cost.bytes += size;
    return result;
}

/* False if it cannot be judged or copied here, or in this turn. */
static bool judge_message(struct judge *judge, const struct frame *frame, int64_t offset)
{
    struct reader_batch *batch = judge->batch;
    struct payload payload;
    struct err cause;
    if (!judge->rule.copies)
        return true;
    payload_open(frame, &payload);
    if (payload.content.n == 0)
        payload.content = SLICE_LITERAL("null");
    judge->message.transaction_id = frame->transaction_id;
    judge->message.headers = payload.attributes.headers;
    if (!judge_open(judge, &payload, offset))
        return false;
    enum where_result result = judge_conditions(judge, frame, offset);
    if (result != WHERE_HOLDS)
        return result == WHERE_FAILS;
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
    if (batch->runs.hidden.n > 0)
        judge_copy_for_group(judge, frame, &payload, offset);
    else
        judge_copy_for_reader(judge, frame, &payload);
    batch->matched += judge->rule.counts;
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
    judge->origin = (struct filter_origin){.partition_id = ack->partition_id,
                                           .partition = judge->message.partition,
                                           .base_offset = offset};
    if (!segment_open(unpacker, pg_get_bytes(r, row, CLAIM_BLOB), &frames, &cause))
        return judge_stop(judge, OBSTACLE_UNREADABLE, first, &cause);
    for (; offset <= last && segment_next(&frames, &frame); offset++) {
        if (offset < first)
            continue;
        bool judged = judge_has_work_left(judge) && judge_message(judge, &frame, offset);
        arena_free(&judge->scratch);
        if (!judged)
            return false;
        ack->end = offset;
        ack->judged++;
        judge->batch->judged++;
        judge->batch->counted += judge->rule.counts && judge->rule.copies;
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

void reader_batch_judge(struct reader_batch *batch, const PGresult *claim, int64_t group_id,
                        struct reader_verdicts *verdicts, struct segment_unpacker *unpacker,
                        struct cipher *cipher)
{
    int segments = PQntuples(claim) - 1;
    if (segments < 0) {
        batch->has_more = true;
        return;
    }
    batch->is_full = pg_get_int4(claim, segments, CLAIM_ROOM) == 0;
    batch->has_more = pg_get_bool(claim, segments, CLAIM_HAS_MORE);
    batch->reached = pg_get_int8(claim, segments, CLAIM_REACHED);
    batch->condition_version = pg_get_int4(claim, segments, CLAIM_CONDITION_VERSION);
    batch->acks = arena_zarray(&batch->copies.arena, (size_t)segments + 1, sizeof *batch->acks);
    struct judge judge = {
        .batch = batch, .cipher = cipher, .group_id = group_id, .verdicts = verdicts};
    judge_read_reader(&judge, claim, segments);
    reader_ids_init(&batch->ids, &batch->copies, judge.room);

    struct reader_ack *ack = NULL;
    bool goes_on = false;
    for (int row = 0; row < segments; row++) {
        struct uuid id = pg_get_uuid(claim, row, CLAIM_PARTITION_ID);
        if (ack == NULL || !uuid_equal(&id, &ack->partition_id)) {
            ack = &batch->acks[batch->ack_count++];
            ack->partition_id = id;
            goes_on = !batch->is_full;
        }
        if (!judge_has_work_left(&judge))
            continue;
        judge_choose_rule(&judge, claim, row);
        goes_on =
            goes_on && judge.rule.is_valid && judge_segment(&judge, claim, row, unpacker, ack);
    }
    batch->is_costly = !judge_has_work_left(&judge);
    arena_free(&judge.rule.arena);
    buf_free(&judge.plain);
    buf_free(&judge.stored);
    batch_sort_acks(batch);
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
    filter_runs_clear(&batch->runs);
    *batch = (struct reader_batch){0};
}
