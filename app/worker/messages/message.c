/* One message by its address, partition id and transaction id: detail, deletion of its dead
 * letters, dead-lettering by request. The address is looked for at the groups' cursors, then by
 * hash, and last in the newest segments whose hashes are purged. A job's id gives its offset, and
 * the parameter offset may give another message's. A dead letter stands for a message that the log
 * does not have. */
#include "worker/messages/messages.h"

#include "auth/roles.h"
#include "fcgi/request_input.h"
#include "log/job_id.h"
#include "log/partition_number.h"
#include "log/txn_hash.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/gate.h"
#include "worker/ack/ack_offsets.h"
#include "worker/call/admin.h"
#include "worker/call/cursor_move.h"
#include "worker/core/dead_letter.h"
#include "worker/core/observe.h"
#include "worker/wait/wake.h"

enum {
    SCAN_SEGMENTS = 5000, /* most segments that a search opens */
    SCAN_STEP = 32,       /* of them at once: other requests run in between */
};

#define SHOWN_ID "queen.partition_shown_v1($1)"

PG_STATEMENT(
    detail_statement, "message_detail",
    "select partition, queue, namespace, task, priority, scan_below, \"offset\", base_offset,"
    " created_at, blob, status, consumed_by, total_groups, lease_expires_at, queue_mode,"
    " error, retry_count, config, consumer_groups, last_errors, facts, is_letter,"
    " letter_message_id from queen.message_detail_v1(" SHOWN_ID ", $2, $3, $4)",
    PG_UUID, PG_BYTEA, PG_INT8, PG_BYTEA);

PG_STATEMENT(heads_statement, "message_heads",
             "select base_offset, blob, first from queen.message_heads_v1(" SHOWN_ID
             ", $2, $3, $4)",
             PG_UUID, PG_TEXT, PG_INT8, PG_INT4);

PG_STATEMENT(scan_statement, "message_scan",
             "select base_offset, blob from queen.message_scan_v1(" SHOWN_ID ", $2, $3)", PG_UUID,
             PG_INT8, PG_INT4);

PG_STATEMENT(delete_statement, "message_delete",
             "select deleted, coalesce(q.name, ''), coalesce(queen.partition_label_v1(p.name), '')"
             " from queen.message_delete_v1(" SHOWN_ID ", $2) as deleted"
             " left join queen.log_catalog p on p.id = queen.job_partition_v1(" SHOWN_ID ")"
             " left join queen.queues q on q.id = p.queue_id",
             PG_UUID, PG_BYTEA);
enum { DELETE_COUNT, DELETE_QUEUE, DELETE_PARTITION };

PG_STATEMENT(dead_letter_statement, "message_dead_letter",
             "select refusal, redelivered, reason"
             " from queen.message_dead_letter_v3($8, " SHOWN_ID ", $3, $4, $5, $6,"
             " timestamptz 'epoch' + $9 * interval '1 microsecond', $7, $2, $10, $11)",
             DEAD_LETTER_TYPES, PG_UUID, PG_INT8, PG_BOOL, PG_TEXT);
enum { FILING_REFUSAL, FILING_REDELIVERED, FILING_REASON };

enum {
    DETAIL_PARTITION,
    DETAIL_QUEUE,
    DETAIL_NAMESPACE,
    DETAIL_TASK,
    DETAIL_PRIORITY,
    DETAIL_SCAN_BELOW,
    DETAIL_OFFSET,
    DETAIL_BASE,
    DETAIL_CREATED,
    DETAIL_BLOB,
    DETAIL_STATUS,
    DETAIL_CONSUMED,
    DETAIL_GROUPS,
    DETAIL_LEASE,
    DETAIL_QUEUE_MODE,
    DETAIL_ERROR,
    DETAIL_RETRIES,
    DETAIL_CONFIG,
    DETAIL_CONSUMERS,
    DETAIL_LAST_ERRORS,
    DETAIL_FACTS,
    DETAIL_IS_LETTER,
    DETAIL_LETTER_MESSAGE_ID,
};

struct message_call {
    struct admin_call admin;
    struct uuid partition_id;
    struct slice transaction_id;
    struct txn_hash hash;
    int64_t offset;     /* -1 = not known yet */
    int64_t last_head;  /* the search at the cursors goes on above this offset */
    int64_t scan_below; /* the search goes on below this offset */
    int scanned;        /* segments */
    bool tries_offset;  /* the client gave it, and the message there may have another id */
    bool offset_missed; /* it had, so the id decides */
    /* Only for a dead letter by request. */
    bool dead_letter, end_lease;
    struct slice ids; /* change_ids_json() */
    struct dead_letter letter;
    struct uuid letter_id;
    int64_t created_us;
};

static struct message_call *message_of_job(const struct pg_job *job)
{
    return TABLE_OWNER(TABLE_OWNER(job, struct admin_call, pg.job), struct message_call, admin);
}

static void message_write_address(struct buf *body, const struct message_call *call)
{
    BUF_PUT_LITERAL(body, "\"partitionId\":");
    json_write_uuid(body, &call->partition_id);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    json_write_string(body, call->transaction_id);
}

static int message_not_found(struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"error\":\"Message not found\"}");
    return 404;
}

/* NULL: the address cannot exist, answered. */
static struct message_call *message_call_new(struct worker *w, struct request *r,
                                             struct slice partition_id, struct slice transaction_id)
{
    struct message_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    if (!partition_id_read(partition_id, &call->partition_id)) {
        request_answer_error(r, 404, "Message not found");
        return NULL;
    }
    call->transaction_id = transaction_id;
    call->hash = txn_hash_of(transaction_id);
    call->offset = job_id_offset(&call->partition_id);
    call->last_head = -1;
    admin_call_init(&call->admin, w, r, NULL, NULL);
    return call;
}

static void detail_build(struct pg_job *job, struct pg_params *params)
{
    const struct message_call *call = message_of_job(job);
    pg_param_uuid(params, &call->partition_id);
    pg_param_bytea(params, (struct slice){(const char *)call->hash.bytes, TXN_HASH_SIZE});
    if (call->offset < 0)
        pg_param_null(params);
    else
        pg_param_int8(params, call->offset);
    if (call->dead_letter)
        pg_param_null(params);
    else
        pg_param_bytea(params, call->transaction_id);
}

static void detail_write(struct buf *body, const struct message_call *call, const PGresult *r,
                         const struct frame *frame)
{
    struct message_view m = {
        .partition_id = call->partition_id,
        .queue = pg_get_bytes(r, 0, DETAIL_QUEUE),
        .partition = pg_get_bytes(r, 0, DETAIL_PARTITION),
        .namespace = pg_get_bytes(r, 0, DETAIL_NAMESPACE),
        .task = pg_get_bytes(r, 0, DETAIL_TASK),
        .priority = pg_get_int4(r, 0, DETAIL_PRIORITY),
        .status = pg_get_bytes(r, 0, DETAIL_STATUS),
        .base_offset = pg_get_int8(r, 0, DETAIL_BASE),
        .offset = pg_get_int8(r, 0, DETAIL_OFFSET),
        .created_us = pg_get_time_us(r, 0, DETAIL_CREATED),
        .consumed_by = pg_get_int4(r, 0, DETAIL_CONSUMED),
        .total_groups = pg_get_int4(r, 0, DETAIL_GROUPS),
        .leased = !pg_is_null(r, 0, DETAIL_LEASE),
        .frame = pg_is_null(r, 0, DETAIL_BLOB) ? NULL : frame,
        .facts = pg_get_bytes(r, 0, DETAIL_FACTS),
    };
    if (m.leased)
        m.lease_us = pg_get_time_us(r, 0, DETAIL_LEASE);
    buf_putc(body, '{');
    message_write(call->admin.w, body, &m);
    BUF_PUT_LITERAL(body, ",\"errorMessage\":");
    if (pg_is_null(r, 0, DETAIL_ERROR))
        BUF_PUT_LITERAL(body, "null");
    else
        json_write_string(body, pg_get_bytes(r, 0, DETAIL_ERROR));
    buf_printf(body,
               ",\"retryCount\":%d,\"consumerGroups\":", (int)pg_get_int4(r, 0, DETAIL_RETRIES));
    buf_put_slice(body, pg_get_bytes(r, 0, DETAIL_CONSUMERS));
    BUF_PUT_LITERAL(body, ",\"queueConfig\":");
    buf_put_slice(body, pg_get_bytes(r, 0, DETAIL_CONFIG));
    BUF_PUT_LITERAL(body, ",\"mode\":");
    message_write_mode(body, pg_get_bool(r, 0, DETAIL_QUEUE_MODE), m.total_groups);
    if (!pg_is_null(r, 0, DETAIL_LAST_ERRORS)) {
        BUF_PUT_LITERAL(body, ",\"lastErrors\":");
        buf_put_slice(body, pg_get_bytes(r, 0, DETAIL_LAST_ERRORS));
    }
    buf_putc(body, '}');
}

static void dead_letter_build(struct pg_job *job, struct pg_params *params)
{
    const struct message_call *call = message_of_job(job);
    dead_letter_bind(&call->letter, params);
    pg_param_uuid(params, &call->letter_id);
    pg_param_int8(params, call->created_us);
    pg_param_bool(params, call->end_lease);
    pg_param_text(params, call->ids);
}

static int dead_letter_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct message_call *call = TABLE_OWNER(admin, struct message_call, admin);
    bool filed = pg_is_null(r, 0, FILING_REFUSAL);
    bool lease_ended = !pg_is_null(r, 0, FILING_REDELIVERED);
    buf_printf(body, "{\"success\":%s,", filed ? "true" : "false");
    message_write_address(body, call);
    if (filed) {
        if (lease_ended)
            audit_field(admin->audit, "lease_ended", SLICE_LITERAL("true"));
        audit_done(admin->audit, 1);
        wake_send(admin->w, 0, 0, table_hash(call->letter.group, (struct slice){0}));
        call->letter.reason = pg_get_bytes_or_empty(r, 0, FILING_REASON);
        dead_letter_filed(&call->letter, 1, admin->w, admin->r);
        BUF_PUT_LITERAL(body, ",\"dlqId\":");
        json_write_uuid(body, &call->letter_id);
        if (admin->with_counts || call->end_lease) {
            cursor_move_write(body, 1, lease_ended ? pg_get_int8(r, 0, FILING_REDELIVERED) : 0);
            BUF_PUT_LITERAL(body, ",\"leaseEnded\":");
            json_write_bool(body, lease_ended);
        }
        BUF_PUT_LITERAL(body, ",\"message\":\"Message moved to the dead-letter queue\"}");
        return 200;
    }
    BUF_PUT_LITERAL(body, ",\"error\":");
    json_write_string(body, pg_get_bytes(r, 0, FILING_REFUSAL));
    buf_putc(body, '}');
    return 409;
}

static void dead_letter_start(struct message_call *call, const PGresult *r,
                              const struct frame *frame)
{
    call->letter.offset = pg_get_int8(r, 0, DETAIL_OFFSET);
    call->created_us = pg_get_time_us(r, 0, DETAIL_CREATED);
    struct arena *arena = request_arena(call->admin.r);
    dead_letter_copy(&call->letter, arena, frame);
    call->admin.audit = AUDIT_BEGIN(
        &call->admin, "dlq.add", {"queue", arena_copy(arena, pg_get_bytes(r, 0, DETAIL_QUEUE))},
        {"group", call->letter.group},
        {"partition", arena_copy(arena, pg_get_bytes(r, 0, DETAIL_PARTITION))},
        {"transaction_id", call->transaction_id});
    admin_call_next(&call->admin, &dead_letter_statement, dead_letter_build, dead_letter_render);
}

static void scan_start(struct message_call *call);
static void message_find(struct message_call *call);

/* As in an ack, an offset that does not fit leaves the choice to the id. */
static int message_find_by_id(struct message_call *call)
{
    call->tries_offset = false;
    call->offset_missed = true;
    call->offset = -1;
    message_find(call);
    return 0;
}

static struct frame detail_letter_frame(const struct message_call *call, const PGresult *r)
{
    struct frame frame = {.transaction_id = call->transaction_id,
                          .payload = pg_get_bytes_or_empty(r, 0, DETAIL_BLOB)};
    if (!pg_is_null(r, 0, DETAIL_LETTER_MESSAGE_ID))
        frame.message_id = pg_get_uuid(r, 0, DETAIL_LETTER_MESSAGE_ID);
    return frame;
}

static int detail_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct message_call *call = TABLE_OWNER(admin, struct message_call, admin);
    struct worker *w = admin->w;
    struct err err;
    struct frame frame;
    if (PQntuples(r) == 0)
        return message_not_found(body);
    if (pg_is_null(r, 0, DETAIL_OFFSET)) {
        if (call->tries_offset)
            return message_find_by_id(call);
        if (call->offset >= 0) /* retention was faster */
            return message_not_found(body);
        call->scan_below = pg_get_int8(r, 0, DETAIL_SCAN_BELOW);
        scan_start(call);
        return 0;
    }
    int64_t index = pg_get_int8(r, 0, DETAIL_OFFSET) - pg_get_int8(r, 0, DETAIL_BASE);
    if (pg_get_bool(r, 0, DETAIL_IS_LETTER)) {
        frame = detail_letter_frame(call, r);
    } else if (!segment_read_frame(w->unpacker, pg_get_bytes(r, 0, DETAIL_BLOB), index, &frame,
                                   &err)) {
        observe_damage(w,
                       (struct observed_segment){&call->partition_id,
                                                 .offset = pg_get_int8(r, 0, DETAIL_BASE)},
                       err.text);
        BUF_PUT_LITERAL(body, "{\"error\":\"frame decode failed\"}");
        return 500;
    }
    if (call->tries_offset && !slice_equal(frame.transaction_id, call->transaction_id))
        return message_find_by_id(call);
    if (job_id_offset(&call->partition_id) >= 0 &&
        !slice_equal(frame.transaction_id, call->transaction_id))
        return message_not_found(body);
    if (call->offset_missed)
        request_warn(admin->r, ACK_OFFSET_IGNORED);
    if (call->dead_letter) {
        dead_letter_start(call, r, &frame);
        return 0;
    }
    detail_write(body, call, r, &frame);
    return 200;
}

static void scan_build(struct pg_job *job, struct pg_params *params)
{
    const struct message_call *call = message_of_job(job);
    pg_param_uuid(params, &call->partition_id);
    pg_param_int8(params, call->scan_below);
    pg_param_int4(params, SCAN_STEP);
}

/* The offset of the first frame with the transaction id, from `first` on, or -1. */
static int64_t scan_segment(struct message_call *call, struct slice blob, int64_t base,
                            int64_t first)
{
    struct worker *w = call->admin.w;
    struct err err;
    struct frame frame;
    struct segment_iter it;
    if (!segment_open(w->unpacker, blob, &it, &err)) {
        observe_damage(w, (struct observed_segment){&call->partition_id, .offset = base}, err.text);
        return -1;
    }
    for (int64_t i = 0; segment_next(&it, &frame); i++)
        if (base + i >= first && slice_equal(frame.transaction_id, call->transaction_id))
            return base + i;
    return -1;
}

static int scan_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct message_call *call = TABLE_OWNER(admin, struct message_call, admin);
    for (int row = 0; row < PQntuples(r); row++) {
        call->scan_below = pg_get_int8(r, row, 0);
        call->offset = scan_segment(call, pg_get_bytes(r, row, 1), call->scan_below, 0);
        if (call->offset >= 0) {
            admin_call_next(admin, &detail_statement, detail_build, detail_render);
            return 0;
        }
    }
    call->scanned += PQntuples(r);
    if (PQntuples(r) == 0 || call->scanned >= SCAN_SEGMENTS)
        return message_not_found(body);
    scan_start(call);
    return 0;
}

static void scan_start(struct message_call *call)
{
    admin_call_next(&call->admin, &scan_statement, scan_build, scan_render);
}

static void heads_build(struct pg_job *job, struct pg_params *params)
{
    const struct message_call *call = message_of_job(job);
    pg_param_uuid(params, &call->partition_id);
    if (call->dead_letter)
        pg_param_text(params, call->letter.group);
    else
        pg_param_null(params);
    pg_param_int8(params, call->last_head);
    pg_param_int4(params, SCAN_STEP);
}

static int heads_render(struct admin_call *admin, const PGresult *r, struct buf *)
{
    struct message_call *call = TABLE_OWNER(admin, struct message_call, admin);
    for (int row = 0; row < PQntuples(r) && call->offset < 0; row++) {
        call->last_head = pg_get_int8(r, row, 0);
        call->offset =
            scan_segment(call, pg_get_bytes(r, row, 1), call->last_head, pg_get_int8(r, row, 2));
    }
    if (call->offset < 0 && PQntuples(r) > 0)
        admin_call_next(admin, &heads_statement, heads_build, heads_render);
    else
        admin_call_next(admin, &detail_statement, detail_build, detail_render);
    return 0;
}

static void message_find(struct message_call *call)
{
    if (call->offset >= 0)
        admin_call_next(&call->admin, &detail_statement, detail_build, detail_render);
    else
        admin_call_next(&call->admin, &heads_statement, heads_build, heads_render);
}

/* The parameter that chooses among messages with the same id. A job's address has it already. */
static void message_read_offset(struct message_call *call)
{
    struct err err;
    int64_t offset = -1;
    if (!uri_param_int(input_current()->query, "offset", &offset, &err)) {
        input_refuse("%s", err.text);
    } else if (offset >= 0 && call->offset < 0) {
        call->offset = offset;
        call->tries_offset = true;
    } else if (offset != -1 && offset != call->offset) {
        input_refuse("offset must be 0 or more, and for a job the one that its partitionId names");
    }
}

void message_handle_get(const struct route_call *c)
{
    struct message_call *call = message_call_new(c->w, c->r, c->names[0], c->names[1]);
    if (call == NULL)
        return;
    message_read_offset(call);
    message_find(call);
}

static void delete_build(struct pg_job *job, struct pg_params *params)
{
    const struct message_call *call = message_of_job(job);
    pg_param_uuid(params, &call->partition_id);
    pg_param_bytea(params, call->transaction_id);
}

static int delete_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    const struct message_call *call = TABLE_OWNER(admin, struct message_call, admin);
    /* After an unsettled try they are gone either way, and this call has deleted them. */
    bool deleted = pg_get_int8(r, 0, DELETE_COUNT) > 0 || admin->pg.unsettled;
    buf_printf(body, "{\"success\":%s,", deleted ? "true" : "false");
    message_write_address(body, call);
    if (deleted) {
        audit_field(admin->audit, "queue", pg_get_bytes(r, 0, DELETE_QUEUE));
        audit_field(admin->audit, "partition", pg_get_bytes(r, 0, DELETE_PARTITION));
        audit_done(admin->audit, pg_get_int8(r, 0, DELETE_COUNT));
        request_warn(admin->r, "only the dead letters were deleted: the message stays in the log "
                               "until retention or a clear deletes it");
        BUF_PUT_LITERAL(body, ",\"message\":\"Message deleted successfully\"}");
        return 200;
    }
    BUF_PUT_LITERAL(body, ",\"error\":\"Message not found\",\"message\":\"No dead-letter row for "
                          "this address. Live messages live in immutable segments and cannot be "
                          "deleted\"}");
    return 404;
}

static void message_answer_delete_bad(struct request *r, struct slice partition_id,
                                      struct slice transaction_id)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"success\":false,\"partitionId\":");
    json_write_string(&body, partition_id);
    BUF_PUT_LITERAL(&body, ",\"transactionId\":");
    json_write_string(&body, transaction_id);
    BUF_PUT_LITERAL(&body, ",\"error\":\"Message not found\"}");
    request_answer(r, 404, NULL, (struct slice){0}, &body);
}

void message_handle_delete(const struct route_call *c)
{
    struct slice partition_id = c->names[0];
    struct slice transaction_id = c->names[1];
    struct uuid id;
    if (!partition_id_read(partition_id, &id)) {
        message_answer_delete_bad(c->r, partition_id, transaction_id);
        return;
    }
    struct message_call *call = message_call_new(c->w, c->r, partition_id, transaction_id);
    if (call == NULL)
        return;
    call->admin.audit = AUDIT_BEGIN(&call->admin, "dlq.delete", {"partition_id", partition_id},
                                    {"transaction_id", transaction_id});
    admin_call_next(&call->admin, &delete_statement, delete_build, delete_render);
}

/* The optional body: {"error":"reason","consumerGroup":"name","endLease":true}. */
static bool dead_letter_body(struct request *r, struct slice *reason, struct slice *group,
                             bool *end_lease, struct err *err)
{
    struct json_value error, name, end;
    const struct json_field fields[] = {
        {"error", &error}, {"consumerGroup", &name}, {"endLease", &end}};
    *group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    *reason = SLICE_LITERAL(""); /* SQL then chooses it */
    if (!json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) ||
        !json_field_string(error, "error", request_arena(r), reason, err) ||
        !json_field_bool(end, "endLease", end_lease, err) ||
        (!slice_is(name.raw, "\"\"") &&
         !json_field_text(name, "consumerGroup", request_arena(r), group, err)) ||
        name_check_consumer("consumerGroup", *group, err) != 0)
        return false;
    json_field_prose(error, request_arena(r), reason);
    return true;
}

void message_handle_dead_letter(const struct route_call *c)
{
    struct err err;
    struct slice reason, group;
    bool end_lease = false;
    if (!dead_letter_body(c->r, &reason, &group, &end_lease, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    if (end_lease && !gate_allows(c->w->gate, c->r, ACCESS_ADMIN)) {
        request_answer_error(c->r, 403, GATE_FORBIDDEN ": endLease %s",
                             roles_needed(&c->w->settings, ACCESS_ADMIN, request_arena(c->r)));
        return;
    }
    struct message_call *call = message_call_new(c->w, c->r, c->names[0], c->names[1]);
    if (call == NULL || !cursor_move_read_counts(&call->admin))
        return;
    call->dead_letter = true;
    call->end_lease = end_lease;
    call->ids = change_ids_json(change_guard_ids(), request_arena(c->r));
    call->letter =
        (struct dead_letter){.partition_id = call->partition_id, .group = group, .reason = reason};
    call->letter_id = uuid_v7();
    message_read_offset(call);
    message_find(call);
}
