/* POST /api/v1/fetch: messages from given offsets on. */
#include "worker/fetch/fetch.h"

#include "base/clock.h"
#include "log/partition_number.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/core/payload.h"
#include "worker/wait/long_poll.h"

#include <inttypes.h>

enum {
    FETCH_MAX_WAIT_MS = 30000,
    FETCH_GAP_MS = 20, /* a push to any partition of the queue wakes the fetch */
    FETCH_MAX_BYTES = 64 << 20,
    ENTRY_DEFAULT_BYTES = 1 << 20,
    ENTRY_MAX_BYTES = 8 << 20,
    ENTRY_MAX_RECORDS = 10000,
};

/* Gives no rows if the segments have more than $7 bytes. PostgreSQL then reads only their heads. */
PG_STATEMENT(fetch_statement, "fetch",
             "select base_offset, created_at, blob, log_start, high, error, partition_id,"
             " start_offset"
             " from (select *,"
             " sum(greatest(queen.log_segment_size_v1(blob), length(blob))) over () as bytes"
             " from queen.fetch_v1($1, $2, $3, $4, $5, $6, $9, $10, $11, $12)) as f"
             " where coalesce(bytes, 0) <= $7"
             " and (select queen.fetch_record_v1($1) where $8) is not false",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_INT8_ARRAY, PG_INT8, PG_INT4, PG_INT8,
             PG_BOOL, PG_UUID_ARRAY, PG_INT4_ARRAY, PG_INT8_ARRAY, PG_TIMESTAMPTZ_ARRAY);
enum {
    ROW_BASE,
    ROW_CREATED_AT,
    ROW_BLOB,
    ROW_LOG_START,
    ROW_HIGH,
    ROW_ERROR,
    ROW_PARTITION_ID,
    ROW_START,
};

struct fetch_entry {
    struct fetch_source source;
    int64_t offset, max_bytes;
    int64_t last;        /* if not 0, it starts so many records before the end, and has no offset */
    int64_t limit;       /* of records */
    int64_t previous_us; /* the ts of the record before the offset */
    struct uuid partition_id; /* of the partition that the offset comes from */
    bool has_partition_id, has_previous;
};

struct fetch {
    struct long_poll poll;
    struct fetch_entry *entries;
    uint64_t *queues; /* the hash of each entry's queue */
    size_t count;
    int64_t wait_ms, min_bytes, max_bytes;
    uint64_t until_ms; /* the end of the wait */
    bool peek;         /* the caller only looks, and is no reader of these queues */
    bool large;        /* the next run has its turn among the large fetches */
};

/* An answer while it is being written. */
struct fetch_answer {
    const struct fetch *fetch;
    const PGresult *result;
    struct buf *body;
    int row;
    int64_t bytes;   /* of payloads */
    int64_t records; /* of the current entry */
    int64_t limit;   /* of those records */
    int64_t next;    /* the offset after that entry's last record */
    bool complete;   /* an entry has an error or met a limit, so waiting is pointless */
    struct err err;
};

static void fetch_build(struct pg_job *job, struct pg_params *params)
{
    const struct fetch *fetch = TABLE_OWNER(job, struct fetch, poll.call.pg.job);
    PG_ARRAY(params, PG_TEXT, fetch->count, fetch->entries[i].source.queue);
    PG_ARRAY(params, PG_TEXT, fetch->count, fetch->entries[i].source.partition);
    PG_ARRAY_IF(params, PG_INT8, fetch->count, fetch->entries[i].last == 0,
                fetch->entries[i].offset);
    PG_ARRAY(params, PG_INT8, fetch->count, fetch->entries[i].max_bytes);
    /* Segments also hold ids, headers and messages before the offset. */
    int64_t budget = 4 * fetch->max_bytes + ENTRY_DEFAULT_BYTES;
    bool large = fetch->large && answer_room_for_large(fetch->poll.call.w);
    int64_t most = large ? INT64_MAX : answer_room_most(fetch->poll.call.w);
    int64_t enough = large ? FETCH_MAX_BYTES : most + 1;
    pg_param_int8(params, budget < enough ? budget : enough);
    pg_param_int4(params, ENTRY_MAX_RECORDS);
    pg_param_int8(params, most);
    pg_param_bool(params, !fetch->peek);
    PG_ARRAY_IF(params, PG_UUID, fetch->count, fetch->entries[i].has_partition_id,
                &fetch->entries[i].partition_id);
    PG_ARRAY(params, PG_INT4, fetch->count, (int32_t)fetch->entries[i].limit);
    PG_ARRAY(params, PG_INT8, fetch->count, fetch->entries[i].last);
    PG_ARRAY_IF(params, PG_TIMESTAMPTZ, fetch->count, fetch->entries[i].has_previous,
                fetch->entries[i].previous_us - CLOCK_PG_EPOCH_US);
}

static bool answer_has_room(const struct fetch_answer *a)
{
    return a->bytes < a->fetch->max_bytes && a->records < a->limit && a->body->n < FETCH_MAX_BYTES;
}

static bool answer_record(struct fetch_answer *a, const struct frame *frame, int64_t offset)
{
    struct buf *body = a->body;
    struct payload payload;
    payload_open(frame, &payload);
    if (a->records++ > 0)
        buf_putc(body, ',');
    BUF_PUT_LITERAL(body, "{\"offset\":");
    buf_put_int(body, offset);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    json_write_string(body, frame->transaction_id);
    BUF_PUT_LITERAL(body, ",\"payload\":");
    size_t start = body->n;
    if (!payload_write_json(a->fetch->poll.call.w, &payload, body, &a->err))
        return err_prefix(&a->err, "offset %" PRId64, offset);
    a->bytes += (int64_t)(body->n - start);
    BUF_PUT_LITERAL(body, ",\"ts\":");
    json_write_time(body, pg_get_time_us(a->result, a->row, ROW_CREATED_AT));
    payload_write_attributes(&payload, SHOW_ALL, 0, body);
    buf_putc(body, '}');
    a->next = offset + 1;
    return true;
}

static bool answer_segment(struct fetch_answer *a)
{
    struct segment_iter it;
    struct frame frame;
    int64_t offset = pg_get_int8(a->result, a->row, ROW_BASE);
    if (!segment_open(a->fetch->poll.call.w->unpacker, pg_get_bytes(a->result, a->row, ROW_BLOB),
                      &it, &a->err))
        return err_prefix(&a->err, "offset %" PRId64, offset);
    for (; it.at < it.frames.n && answer_has_room(a); offset++) {
        if (!segment_next(&it, &frame))
            return err_set(&a->err, "offset %" PRId64 ": damaged frame", offset);
        if (offset >= a->next && !answer_record(a, &frame, offset))
            return false;
    }
    return true;
}

static bool answer_entry(struct fetch_answer *a, const struct fetch_entry *entry)
{
    struct buf *body = a->body;
    BUF_PUT_LITERAL(body, "{\"queue\":");
    json_write_string(body, scope_plain_name(entry->source.queue));
    BUF_PUT_LITERAL(body, ",\"partition\":");
    json_write_string(body, entry->source.partition);
    BUF_PUT_LITERAL(body, ",\"records\":[");
    a->limit = entry->limit;
    a->next = pg_get_int8(a->result, a->row, ROW_START);
    for (a->records = 0; !pg_is_null(a->result, a->row, ROW_BLOB); a->row++)
        if (answer_has_room(a) && !answer_segment(a))
            return false;
    int64_t high = pg_get_int8(a->result, a->row, ROW_HIGH);
    bool failed = !pg_is_null(a->result, a->row, ROW_ERROR);
    buf_printf(body, "],\"highWatermark\":%" PRId64 ",\"logStartOffset\":%" PRId64, high,
               pg_get_int8(a->result, a->row, ROW_LOG_START));
    bool has_more = !failed && a->next < high;
    buf_printf(body, ",\"nextOffset\":%" PRId64 ",\"hasMore\":%s", a->next,
               has_more ? "true" : "false");
    BUF_PUT_LITERAL(body, ",\"partitionId\":");
    if (pg_is_null(a->result, a->row, ROW_PARTITION_ID)) {
        BUF_PUT_LITERAL(body, "null");
    } else {
        struct uuid partition_id = pg_get_uuid(a->result, a->row, ROW_PARTITION_ID);
        json_write_uuid(body, &partition_id);
    }
    if (failed) {
        BUF_PUT_LITERAL(body, ",\"error\":");
        json_write_string(body, pg_get_bytes(a->result, a->row, ROW_ERROR));
    }
    buf_putc(body, '}');
    a->complete |= failed || has_more || a->records == a->limit ||
                   (entry->last > 0 && a->records == entry->last);
    a->row++;
    return true;
}

/* An unreadable message fails the call: a reader would move past a placeholder. */
static int answer_unreadable(struct fetch_answer *a, size_t index)
{
    (void)err_prefix(&a->err, "fetch decode failed: entry %zu", index);
    buf_clear(a->body);
    BUF_PUT_LITERAL(a->body, "{\"error\":");
    json_write_string(a->body, slice_of(a->err.text));
    buf_putc(a->body, '}');
    return 500;
}

static int fetch_render(struct long_poll *poll, const PGresult *result, struct buf *body)
{
    struct fetch *fetch = TABLE_OWNER(poll, struct fetch, poll);
    struct fetch_answer a = {.fetch = fetch, .result = result, .body = body};
    fetch->large = false;
    if (fetch->count > 0 && PQntuples(result) == 0)
        return LONG_POLL_RESTART;
    BUF_PUT_LITERAL(body, "{\"entries\":[");
    for (size_t i = 0; i < fetch->count; i++) {
        if (i > 0)
            buf_putc(body, ',');
        if (!answer_entry(&a, &fetch->entries[i]))
            return answer_unreadable(&a, i);
    }
    BUF_PUT_LITERAL(body, "]}");
    if (!poll->last && !a.complete && a.bytes < fetch->min_bytes)
        return 0;
    answer_room_spare_disk(poll->call.w, poll->call.r, body->n);
    return 200;
}

static void fetch_run(struct fetch *fetch)
{
    uint64_t now = loop_now_ms(fetch->poll.call.w->loop);
    int64_t wait_ms = fetch->until_ms > now ? (int64_t)(fetch->until_ms - now) : 0;
    long_poll_run(&fetch->poll, wait_ms, fetch->queues, fetch->count);
}

static void fetch_run_large(struct request *r)
{
    struct fetch *fetch = TABLE_OWNER(request_state(r), struct fetch, poll);
    fetch->large = true;
    fetch_run(fetch);
}

/* Large fetches wait in a line of their own, so that small ones pass them. */
static void fetch_restart(struct long_poll *poll)
{
    request_set_state(poll->call.r, poll);
    admission_change(poll->call.r, WORK_LARGE_FETCH, fetch_run_large);
}

int fetch_read_source(struct request *r, struct json_value queue, struct json_value partition,
                      bool whole_queue, struct fetch_source *out, struct err *err)
{
    *out = (struct fetch_source){0};
    if (partition.type == JSON_NUMBER)
        out->partition = partition.raw;
    else if (!json_field_text(partition, "partition", request_arena(r), &out->partition, err))
        return 400;
    if (out->partition.n == 0)
        out->partition = SLICE_LITERAL("Default");
    if (!json_field_text(queue, "queue", request_arena(r), &out->queue, err))
        return 400;
    /* A read by offset belongs to no group, and passes every group's start and filter. */
    struct grant_need need = {.op = GRANT_CONSUME,
                              .partition = whole_queue ? grant_all() : grant_name(out->partition),
                              .group = grant_all()};
    int status = scope_queue_for(scope_of(r), need, &out->queue, err);
    return status != 0 ? status : name_check("partition", out->partition, err);
}

/* Another API's partitionId, such as a number, is harmless. */
static bool entry_read_partition_id(struct request *r, struct json_value value, struct uuid *out)
{
    if (!json_present(value))
        return false;
    if (value.type == JSON_STRING && partition_id_read(json_prose(value, request_arena(r)), out))
        return true;
    input_refuse("partitionId must be a UUID, as a fetch or pop gives it");
    return false;
}

/* Releases have served any value under this name, and hasMore tells what a page leaves out. */
static int64_t entry_read_limit(struct json_value value)
{
    int64_t limit = ENTRY_MAX_RECORDS;
    struct err err;
    if (json_field_int(value, "limit", &limit, &err) && limit > 0)
        return input_cap("limit", limit, 1, ENTRY_MAX_RECORDS);
    input_refuse("limit must be a whole number from 1 to %d", ENTRY_MAX_RECORDS);
    return ENTRY_MAX_RECORDS;
}

static bool entry_read_start(struct json_value offset, struct json_value last,
                             struct fetch_entry *entry, struct err *err)
{
    if (json_present(last) && json_present(offset))
        input_refuse("last cannot be combined with offset; send only one of them");
    else if (json_present(last))
        return json_field_range(last, "last", 1, INT32_MAX, &entry->last, err);
    if (!json_field_int(offset, "offset", &entry->offset, err))
        return false;
    return entry->offset >= 0 ||
           err_set(
               err,
               "missing or negative offset; logStartOffset and highWatermark give the valid range");
}

/* A mark that cannot be read is refused, because the reader relies on its check. */
static bool entry_read_previous(struct request *r, struct json_value value,
                                struct fetch_entry *entry, struct err *err)
{
    struct slice text = {0};
    if (!json_present(value))
        return true;
    if (entry->last > 0)
        return err_set(err, "previousTs needs an offset, because it is the ts of the record "
                            "before that offset");
    if (entry->offset == 0) {
        input_ignore("previousTs has no record before offset 0 to check, so it was ignored");
        return true;
    }
    entry->has_previous = true;
    return json_field_text(value, "previousTs", request_arena(r), &text, err) &&
           timestamp_parse(text, "previousTs", &entry->previous_us, err);
}

static int entry_read(struct request *r, struct json_iter *it, struct fetch_entry *entry,
                      struct err *err)
{
    struct json_value queue, partition, partition_id, offset, last, limit, previous, max_bytes;
    const struct json_field fields[] = {
        {"queue", &queue},         {"partition", &partition}, {"partitionId", &partition_id},
        {"offset", &offset},       {"last", &last},           {"limit", &limit},
        {"previousTs", &previous}, {"maxBytes", &max_bytes}};
    *entry = (struct fetch_entry){.offset = -1, .max_bytes = ENTRY_DEFAULT_BYTES};
    if (!json_field_next_pick(it, JSON_FIELDS(fields), err) ||
        !entry_read_start(offset, last, entry, err) ||
        !entry_read_previous(r, previous, entry, err) ||
        !json_field_int(max_bytes, "maxBytes", &entry->max_bytes, err))
        return 400;
    entry->limit = entry_read_limit(limit);
    entry->max_bytes = input_cap("maxBytes", entry->max_bytes, 1, ENTRY_MAX_BYTES);
    entry->has_partition_id = entry_read_partition_id(r, partition_id, &entry->partition_id);
    struct fetch_source *source = &entry->source;
    int status = fetch_read_source(r, queue, partition, false, source, err);
    if (status == 0) {
        source->queue = request_retain(r, source->queue);
        source->partition = request_retain(r, source->partition);
    }
    return status;
}

static bool fetch_read_body(struct fetch *fetch, struct slice body, struct json_value *entries,
                            struct err *err)
{
    struct json_value wait, min_bytes, max_bytes, peek;
    const struct json_field fields[] = {{"entries", entries},
                                        {"maxWaitMs", &wait},
                                        {"minBytes", &min_bytes},
                                        {"peek", &peek},
                                        {"maxBytes", &max_bytes}};
    fetch->min_bytes = 1;
    fetch->max_bytes = FETCH_MAX_BYTES;
    if (!json_field_body(body, JSON_FIELDS(fields), err) ||
        !json_field_list(*entries, "entries", FETCH_MAX_ENTRIES, &fetch->count, err) ||
        !json_field_int(wait, "maxWaitMs", &fetch->wait_ms, err) ||
        !json_field_int(min_bytes, "minBytes", &fetch->min_bytes, err) ||
        !json_field_int(max_bytes, "maxBytes", &fetch->max_bytes, err) ||
        !json_field_bool(peek, "peek", &fetch->peek, err))
        return false;
    fetch->wait_ms = input_cap("maxWaitMs", fetch->wait_ms, 0, FETCH_MAX_WAIT_MS);
    fetch->max_bytes = input_cap("maxBytes", fetch->max_bytes, 1, FETCH_MAX_BYTES);
    fetch->min_bytes = input_cap("minBytes", fetch->min_bytes, 0, fetch->max_bytes);
    return true;
}

void fetch_handle(const struct route_call *c)
{
    struct fetch *fetch = arena_zarray(request_arena(c->r), 1, sizeof *fetch);
    struct json_value entries;
    struct err err;
    if (!fetch_read_body(fetch, request_body(c->r), &entries, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    fetch->entries = arena_zarray(request_arena(c->r), fetch->count, sizeof *fetch->entries);
    fetch->queues = arena_zarray(request_arena(c->r), fetch->count, sizeof *fetch->queues);
    struct json_iter it = json_iterate(entries);
    for (size_t i = 0; i < fetch->count; i++) {
        int status = entry_read(c->r, &it, &fetch->entries[i], &err);
        if (status != 0) {
            request_answer_error(c->r, status, "entry %zu: %s", i, err.text);
            return;
        }
        fetch->queues[i] = table_hash(fetch->entries[i].source.queue, (struct slice){0});
    }
    admin_call_init(&fetch->poll.call, c->w, c->r, &fetch_statement, fetch_build);
    fetch->poll.call.pg.reads = true;
    fetch->poll.render = fetch_render;
    fetch->poll.gap_ms = FETCH_GAP_MS;
    fetch->poll.restart = fetch_restart;
    fetch->wait_ms = scope_limit_wait_ms(c->r, fetch->wait_ms);
    fetch->until_ms = loop_now_ms(c->w->loop) + (uint64_t)(fetch->count > 0 ? fetch->wait_ms : 0);
    fetch_run(fetch);
}
