/* GET /api/v1/messages, and how a message is shown. SQL picks the page; its segments are opened
 * here. */
#include "worker/messages/messages.h"

#include "log/job_id.h"
#include "log/txn_hash.h"
#include "wire/hex.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/call/admin.h"
#include "worker/core/listing.h"
#include "worker/core/observe.h"
#include "worker/core/payload.h"

enum { MESSAGES_DEFAULT_LIMIT = 200, MESSAGES_MAX_OFFSET = 10000 };
/* A page whose messages are larger than this shows the others without payload. */
#define MESSAGES_MAX_BYTES (64u * 1024u * 1024u)
/* The upgrade of old retries gave offsets from here on to messages whose partition was gone. */
#define FAR_OFFSET (INT64_C(1) << 52)

PG_STATEMENT(
    list_statement, "messages_list",
    "select m.queue_mode, m.bus_groups, l.partition_id, l.partition, l.queue, l.namespace,"
    " l.task, l.priority, l.base_offset, l.\"offset\", l.created_at, l.status, l.consumed_by,"
    " l.total_groups, l.lease_expires_at,"
    " case when sum(queen.log_segment_size_v1(l.blob)) over () <= $11 then l.blob end, l.facts,"
    " (sum(queen.log_segment_size_v1(l.blob)) over () > $11) is true"
    " from queen.messages_mode_v1($1, $3, $4) as m"
    " left join queen.messages_list_v1($1, $2, $3, $4, $5,"
    " queen.time_parameter_v1('from', $6), queen.time_parameter_v1('to', $7), $8, $9, $10)"
    " with ordinality as l on true order by l.ordinality",
    PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT8,
    PG_INT8);

enum {
    LIST_QUEUE_MODE,
    LIST_BUS_GROUPS,
    LIST_PARTITION_ID,
    LIST_PARTITION,
    LIST_QUEUE,
    LIST_NAMESPACE,
    LIST_TASK,
    LIST_PRIORITY,
    LIST_BASE,
    LIST_OFFSET,
    LIST_CREATED,
    LIST_STATUS,
    LIST_CONSUMED,
    LIST_GROUPS,
    LIST_LEASE,
    LIST_BLOB,
    LIST_FACTS,
    LIST_WITHHELD,
};

enum { FILTERS = 7 };

struct messages_call {
    struct admin_call admin;
    struct slice filters[FILTERS];
    bool has_to_offset;
    int64_t to_offset;
};

void message_write_mode(struct buf *body, bool queue_mode, int64_t bus_groups)
{
    BUF_PUT_LITERAL(body, "{\"hasQueueMode\":");
    json_write_bool(body, queue_mode);
    buf_printf(body, ",\"busGroupsCount\":%lld,\"type\":\"%s\"}", (long long)bus_groups,
               bus_groups == 0 ? (queue_mode ? "queue" : "none")
               : queue_mode    ? "hybrid"
                               : "bus");
}

void message_write_offset(struct buf *body, int64_t offset)
{
    if (offset >= FAR_OFFSET)
        BUF_PUT_LITERAL(body, ",\"offset\":null");
    else
        buf_printf(body, ",\"offset\":%lld", (long long)offset);
}

static void message_write_member(struct buf *body, const char *key, struct slice text)
{
    buf_printf(body, ",\"%s\":", key);
    json_write_string(body, text);
}

static void message_write_path(struct buf *body, struct slice queue, struct slice partition)
{
    struct buf path = {0};
    buf_put_slice(&path, queue);
    buf_putc(&path, '/');
    buf_put_slice(&path, partition);
    message_write_member(body, "queuePath", buf_slice(&path));
    buf_free(&path);
}

static void message_write_identity(struct buf *body, const struct frame *f)
{
    if (f == NULL) {
        BUF_PUT_LITERAL(body, "\"id\":null,\"transactionId\":null,\"txnHash\":null");
        return;
    }
    struct txn_hash hash = txn_hash_of(f->transaction_id);
    BUF_PUT_LITERAL(body, "\"id\":");
    json_write_uuid(body, &f->message_id);
    message_write_member(body, "transactionId", f->transaction_id);
    BUF_PUT_LITERAL(body, ",\"txnHash\":\"");
    hex_encode(hash.bytes, TXN_HASH_SIZE, body);
    buf_putc(body, '"');
}

/* Clients read either `data` or `payload`. */
static void message_write_payload(struct worker *w, struct buf *body, const struct payload *payload)
{
    payload_write_attributes(payload, SHOW_HEADERS | SHOW_REPLAY, 0, body);
    payload_write_data(w, payload, body);
    BUF_PUT_LITERAL(body, ",\"payload\":");
    payload_write_json(w, payload, body, NULL);
    BUF_PUT_LITERAL(body, ",\"isEncrypted\":");
    json_write_bool(body, payload->encrypted);
}

void message_write(struct worker *w, struct buf *body, const struct message_view *m)
{
    const struct frame *f = m->frame;
    struct payload payload = {0};
    if (f != NULL)
        payload_open(f, &payload);
    message_write_identity(body, f);
    BUF_PUT_LITERAL(body, ",\"partitionId\":");
    struct uuid partition_id = job_id_of_message(&m->partition_id, m->offset);
    json_write_uuid(body, &partition_id);
    message_write_path(body, m->queue, m->partition);
    message_write_member(body, "queue", m->queue);
    message_write_member(body, "partition", m->partition);
    message_write_offset(body, m->offset);
    message_write_member(body, "namespace", m->namespace);
    message_write_member(body, "task", m->task);
    message_write_member(body, "status", m->status);
    message_write_member(body, "queueStatus", m->status);
    if (m->facts.n > 0) {
        buf_putc(body, ',');
        buf_put(body, m->facts.p + 1, m->facts.n - 2);
    }
    buf_printf(body, ",\"busStatus\":{\"consumedBy\":%d,\"totalGroups\":%d}", m->consumed_by,
               m->total_groups);
    payload_write_attributes(&payload, SHOW_TRACE | SHOW_PRODUCER, SHOW_ALL, body);
    buf_printf(body, ",\"queuePriority\":%d,\"payloadAvailable\":", m->priority);
    json_write_bool(body, f != NULL);
    buf_printf(body, ",\"segment\":{\"seq\":%lld,\"frameIdx\":%lld},\"createdAt\":",
               (long long)m->base_offset, (long long)(m->offset - m->base_offset));
    json_write_time(body, m->created_us);
    BUF_PUT_LITERAL(body, ",\"leaseExpiresAt\":");
    if (m->leased)
        json_write_time(body, m->lease_us);
    else
        BUF_PUT_LITERAL(body, "null");
    message_write_payload(w, body, &payload);
}

static void list_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    const struct messages_call *list = TABLE_OWNER(call, struct messages_call, admin);
    for (int i = 0; i < FILTERS; i++)
        pg_param_text(params, list->filters[i]);
    pg_param_int4(params, (int32_t)call->number[0]);
    pg_param_int4(params, (int32_t)call->number[1]);
    if (list->has_to_offset)
        pg_param_int8(params, list->to_offset);
    else
        pg_param_null(params);
    pg_param_int8(params, admin_call_page_bytes(call));
}

/* Opens the segment that a row brings: where each frame begins, as struct segment_iter. */
static void list_open(struct worker *w, const PGresult *r, int row, struct buf *places)
{
    struct err err;
    struct frame frame;
    buf_clear(places);
    struct segment_iter it;
    if (!segment_open(w->unpacker, pg_get_bytes(r, row, LIST_BLOB), &it, &err)) {
        struct uuid partition_id = pg_get_uuid(r, row, LIST_PARTITION_ID);
        observe_damage(
            w, (struct observed_segment){&partition_id, .offset = pg_get_int8(r, row, LIST_BASE)},
            err.text);
        return;
    }
    for (struct segment_iter place = it; segment_next(&it, &frame); place = it)
        buf_put(places, &place, sizeof place);
}

static bool list_frame(const struct buf *places, int64_t index, struct frame *frame)
{
    struct segment_iter it;
    if (index < 0 || (uint64_t)index >= places->n / sizeof it)
        return false;
    memcpy(&it, places->p + (size_t)index * sizeof it, sizeof it);
    return segment_next(&it, frame);
}

static void list_write_row(struct worker *w, const PGresult *r, int row, const struct buf *places,
                           struct buf *body)
{
    struct frame frame;
    struct message_view m = {
        .partition_id = pg_get_uuid(r, row, LIST_PARTITION_ID),
        .queue = pg_get_bytes(r, row, LIST_QUEUE),
        .partition = pg_get_bytes(r, row, LIST_PARTITION),
        .namespace = pg_get_bytes(r, row, LIST_NAMESPACE),
        .task = pg_get_bytes(r, row, LIST_TASK),
        .priority = pg_get_int4(r, row, LIST_PRIORITY),
        .status = pg_get_bytes(r, row, LIST_STATUS),
        .base_offset = pg_get_int8(r, row, LIST_BASE),
        .offset = pg_get_int8(r, row, LIST_OFFSET),
        .created_us = pg_get_time_us(r, row, LIST_CREATED),
        .consumed_by = pg_get_int4(r, row, LIST_CONSUMED),
        .total_groups = pg_get_int4(r, row, LIST_GROUPS),
        .leased = !pg_is_null(r, row, LIST_LEASE),
        .facts = pg_get_bytes(r, row, LIST_FACTS),
    };
    if (m.leased)
        m.lease_us = pg_get_time_us(r, row, LIST_LEASE);
    if (body->n < MESSAGES_MAX_BYTES && list_frame(places, m.offset - m.base_offset, &frame))
        m.frame = &frame;
    buf_putc(body, '{');
    message_write(w, body, &m);
    buf_putc(body, '}');
}

static int list_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (admin_call_page_waits(call, r, LIST_WITHHELD))
        return 0;
    struct buf places = {0};
    struct uuid open = {{0}};
    int64_t open_base = -1;
    int count = 0;
    BUF_PUT_LITERAL(body, "{\"messages\":[");
    for (int row = 0; row < PQntuples(r) && !pg_is_null(r, row, LIST_PARTITION_ID); row++) {
        struct uuid id = pg_get_uuid(r, row, LIST_PARTITION_ID);
        int64_t base = pg_get_int8(r, row, LIST_BASE);
        if (!pg_is_null(r, row, LIST_BLOB) && body->n < MESSAGES_MAX_BYTES)
            list_open(call->w, r, row, &places);
        else if (!uuid_equal(&id, &open) || base != open_base)
            buf_clear(&places); /* one that the page has no room for */
        open = id;
        open_base = base;
        if (count++ > 0)
            buf_putc(body, ',');
        list_write_row(call->w, r, row, &places, body);
    }
    BUF_PUT_LITERAL(body, "],\"mode\":");
    message_write_mode(body, pg_get_bool(r, 0, LIST_QUEUE_MODE),
                       pg_get_int8(r, 0, LIST_BUS_GROUPS));
    buf_printf(body, ",\"total\":%d}", count);
    buf_free(&places);
    return 200;
}

/* Needs the filters. False: refused and answered. */
static bool list_read_to_offset(struct request *r, struct slice query, struct messages_call *call)
{
    struct err err;
    struct slice text = {0};
    if (!uri_param_text(query, "toOffset", request_arena(r), &text, &err) ||
        (text.n > 0 && !uri_param_int(query, "toOffset", &call->to_offset, &err))) {
        request_answer_error(r, 400, "%s", err.text);
        return false;
    }
    call->has_to_offset = text.n > 0;
    if (call->to_offset < 0) {
        request_answer_error(r, 400, "toOffset must be at least 0, found %lld",
                             (long long)call->to_offset);
        return false;
    }
    if (call->has_to_offset && (call->filters[0].n == 0 || call->filters[1].n == 0)) {
        request_answer_error(r, 400,
                             "toOffset needs queue and partition, because each partition has its "
                             "own offsets");
        return false;
    }
    return true;
}

static void list_check_status(struct slice *status)
{
    static const char *const statuses[] = {"",          "pending",   "processing", "retrying",
                                           "completed", "cancelled", "skipped",    "dead_letter"};
    if (slice_is(*status, "failed")) /* the word of Queen MQ's command line */
        *status = SLICE_LITERAL("dead_letter");
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
        if (slice_is(*status, statuses[i]))
            return;
    input_refuse("status \"%.*s\" is unknown; send pending, processing, retrying, completed, "
                 "cancelled, skipped or dead_letter",
                 INPUT_QUOTE(*status));
}

void messages_handle_list(const struct route_call *c)
{
    struct request *r = c->r;
    static const char *const names[FILTERS] = {"queue",  "partition", "namespace", "task",
                                               "status", "from",      "to"};
    struct slice path, query;
    struct messages_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(&call->admin, c->w, r, &list_statement, list_build);
    uri_split(request_head(r)->target, &path, &query);
    for (size_t i = 0; i < FILTERS; i++)
        if (!listing_read_text(r, query, names[i], &call->filters[i]))
            return;
    if (call->filters[2].n == 0 && !listing_read_text(r, query, "ns", &call->filters[2]))
        return;
    list_check_status(&call->filters[4]);
    if (!list_read_to_offset(r, query, call))
        return;
    if (!listing_read_page(r, query, MESSAGES_DEFAULT_LIMIT, &call->admin.number[0],
                           &call->admin.number[1]))
        return;
    if (call->admin.number[1] > MESSAGES_MAX_OFFSET) { /* all before it is looked at, too */
        request_answer_error(r, 400,
                             "offset is %lld, the limit is %d: narrow the listing with from and to",
                             (long long)call->admin.number[1], MESSAGES_MAX_OFFSET);
        return;
    }
    call->admin.render = list_render;
    admin_call_start(&call->admin);
}
