/* Timer operations of a request: reading, parameters, results. */
#include "worker/timers/timer_ops.h"

#include "auth/roles.h"
#include "base/clock.h"
#include "shm/fifo.h"
#include "store/store.h"
#include "wire/base64.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"
#include "wire/zstd_frame.h"
#include "worker/access/audit.h"
#include "worker/access/gate.h"
#include "worker/access/key_guard.h"
#include "worker/access/size_guard.h"
#include "worker/core/payload.h"
#include "worker/wait/wake.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>
#include <zstd.h>

#define TIMERS_BAD   "timers_bad_request"
#define PAYLOAD_RULE "a string in payload is base64 of JSON; send a plain string as data"

struct timer_members {
    struct json_value op, queue, timer_key, key, partition, delay_ms, delay_seconds, deliver_at,
        txn, payload, data, payload_zstd, encrypted, trace_id, headers;
};

struct timer_parse {
    struct worker *w;
    struct request *r;
    struct arena *arena;
    struct scope *scope;
    struct refusal *refusal;
    size_t index; /* of the operation */
    bool rider;
};

static bool timer_bad(const struct timer_parse *p, const char *reason, const char *text)
{
    return refusal_set(p->refusal, 400, TIMERS_BAD, reason, "operation %zu: %s", p->index, text);
}

/* "QTIMER op 3: timerKey is required": the reasons that existing clients know. */
static bool timer_bad_op(const struct timer_parse *p, const char *known, const char *text)
{
    char reason[128];
    (void)snprintf(reason, sizeof reason, "QTIMER op %zu: %s", p->index, known);
    return timer_bad(p, reason, text);
}

static bool timer_bad_field(const struct timer_parse *p, const char *known, const char *field,
                            const char *expected, struct json_value v)
{
    struct err err;
    if (v.type == JSON_ABSENT)
        (void)err_set(&err, "%s is missing; it must be %s", field, expected);
    else
        (void)err_set(&err, "%s must be %s, found %.*s", field, expected, INPUT_QUOTE(v.raw));
    return timer_bad_op(p, known, err.text);
}

static bool timer_string(const struct timer_parse *p, const char *field, struct json_value v,
                         struct slice *out)
{
    struct err err;
    return json_field_string(v, field, p->arena, out, &err) ||
           timer_bad(p, "timers_bad_op", err.text);
}

static bool timer_refuse_server_owned(const struct timer_parse *p, struct json_value element)
{
    static const char *const names[] = {
        "producerSub", "producer_sub", "messageId",    "message_id", "tenant",
        "tenantId",    "tenant_id",    "deliver_at",   "attempts",   "claimToken",
        "claim_token", "claimedUntil", "delay_seconds"};
    struct json_value key, value;
    for (struct json_iter it = json_iterate(element); json_next_member(&it, &key, &value);) {
        struct slice name;
        struct err err;
        if (!json_string(key, p->arena, &name, &err))
            continue;
        if (name.n > 0 && *name.p == '_')
            return timer_bad(p, "timers_server_owned_field",
                             "a field whose name begins with _ cannot be supplied");
        bool owned = false;
        for (size_t i = 0; i < sizeof names / sizeof *names; i++)
            owned |= slice_is(name, names[i]);
        if (owned) {
            char text[96];
            (void)snprintf(text, sizeof text, "field %.*s is server-owned and cannot be supplied",
                           name.n > 32 ? 32 : (int)name.n, name.p);
            return timer_bad_op(p, text, "leave that field out");
        }
    }
    return true;
}

/* A name that must be there. required: what to say when it is not a string or empty. */
static bool timer_name(const struct timer_parse *p, const char *field, struct json_value v,
                       const char *required, struct slice *out)
{
    struct err err;
    if (v.type != JSON_STRING || v.raw.n == 2)
        return timer_bad_field(p, required, field, "a non-empty string", v);
    if (!timer_string(p, field, v, out))
        return false;
    int status = name_check(field, *out, &err);
    if (status != 0)
        return refusal_set(p->refusal, status, status == 413 ? "payload_too_large" : TIMERS_BAD,
                           "timers_bad_op", "operation %zu: %s", p->index, err.text);
    return true;
}

struct slice timer_granted_partitions(const struct scope *scope, enum grant_op op,
                                      struct slice queue, struct grant_pattern key)
{
    struct grant_need need = {.op = op, .name = grant_name(scope_plain_name(queue)), .key = key};
    return scope_allowed_values(scope, need, GRANT_PARTITION);
}

/* Once the operation has its names. Replaces the queue by its stored name. */
static bool timer_admit(const struct timer_parse *p, struct timer_op *op)
{
    struct err err;
    struct grant_need need = {.op = GRANT_TIMERS_WRITE, .key = grant_name(op->key)};
    if (!op->cancel)
        need.partition = grant_name(op->partition);
    int status = scope_queue_for(p->scope, need, &op->queue, &err);
    if (status != 0)
        return refusal_set(p->refusal, status, TIMERS_BAD, "timers_bad_op", "operation %zu: %s",
                           p->index, err.text);
    op->granted = timer_granted_partitions(p->scope, need.op, op->queue, need.key);
    return true;
}

/* After the message has its id, which stands in for a missing txn as it does in a push. */
static bool timer_txn(const struct timer_parse *p, struct json_value v, struct timer_op *op)
{
    if (!json_present(v)) {
        char id[UUID_TEXT_SIZE];
        uuid_format(&op->message_id, id);
        if (!op->cancel)
            op->txn = arena_copy(p->arena, (struct slice){id, sizeof id});
        return true;
    }
    if (v.type != JSON_STRING || (v.raw.n == 2 && !op->cancel))
        return timer_bad_field(p, "txn is required", "txn", "a non-empty string or left out", v);
    if (!timer_string(p, "txn", v, &op->txn))
        return false;
    if (op->txn.n > TRANSACTION_ID_MAX_BYTES)
        return timer_bad(p, "timers_bad_op", "txn has more than 1024 bytes");
    return true;
}

/* field names the time in the request. */
static bool timer_set_delay(const struct timer_parse *p, const char *field, double ms,
                            struct timer_op *op)
{
    if (ms > (double)p->w->settings.timers_max_horizon_s * 1000)
        return refusal_set(p->refusal, 403, "timer_horizon_exceeded", "timers_horizon",
                           "operation %zu: %s: the limit is %lld s from now", p->index, field,
                           (long long)p->w->settings.timers_max_horizon_s);
    op->delay_us = ms <= 0 ? 0 : (int64_t)(ms * 1000);
    if (ms > 0 && (double)op->delay_us < ms * 1000)
        op->delay_us++; /* a fraction of a microsecond: never early */
    return true;
}

static bool timer_deliver_at(const struct timer_parse *p, struct json_value v, struct timer_op *op)
{
    struct err err;
    struct slice text;
    if (!json_field_time(v, "deliverAt", p->arena, &text, &err) ||
        !timestamp_parse(text, "deliverAt", &op->deliver_us, &err))
        return timer_bad(p, "timers_bad_op", err.text);
    return timer_set_delay(p, "deliverAt", (double)(op->deliver_us - clock_wall_us()) / 1000, op);
}

static bool timer_time(const struct timer_parse *p, const struct timer_members *m,
                       struct timer_op *op)
{
    bool in_ms = json_present(m->delay_ms);
    const char *field = in_ms ? "delayMs" : "delaySeconds";
    struct json_value delay = in_ms ? m->delay_ms : m->delay_seconds;
    if (!json_present(delay))
        return json_present(m->deliver_at)
                   ? timer_deliver_at(p, m->deliver_at, op)
                   : timer_bad(p, "timers_delay_required",
                               "delayMs, delaySeconds or deliverAt is required");
    if (delay.type != JSON_NUMBER)
        return refusal_set(p->refusal, 400, TIMERS_BAD, "timers_delay_required",
                           "operation %zu: %s must be a number, found %.*s; write it without "
                           "quotes or a unit, such as 90",
                           p->index, field, INPUT_QUOTE(delay.raw));
    if (json_present(m->deliver_at))
        return refusal_set(p->refusal, 400, TIMERS_BAD, "timers_bad_op",
                           "operation %zu: give %s or deliverAt, not both", p->index, field);
    if (in_ms && json_present(m->delay_seconds))
        input_refuse("give delayMs or delaySeconds, not both");
    double amount = strtod(arena_cstr(p->arena, delay.raw), NULL); /* the grammar was validated */
    return timer_set_delay(p, field, in_ms ? amount : amount * 1000, op);
}

/* Unpacks what a client packed, up to the limit; NULL: corrupt or too large. */
static bool timer_payload_unpack(const struct timer_parse *p, struct buf *bytes)
{
    static const char not_zstd[] = "payloadZstd is true but the payload is not zstd";
    if (!zstd_frame_is_single(buf_slice(bytes)))
        return timer_bad(p, "timers_bad_op", not_zstd);
    size_t limit = (size_t)p->w->settings.timers_max_payload_bytes;
    struct buf plain = {0};
    ZSTD_DCtx *context = ZSTD_createDCtx();
    ZSTD_inBuffer in = {bytes->p, bytes->n, 0};
    size_t left = 1;
    if (context == NULL)
        die("out of memory: zstd decompression context");
    while (left != 0 && plain.n <= limit) {
        buf_reserve(&plain, ZSTD_DStreamOutSize());
        ZSTD_outBuffer to = {plain.p, plain.cap, plain.n};
        size_t before = plain.n, consumed = in.pos;
        left = ZSTD_decompressStream(context, &to, &in);
        if (ZSTD_isError(left) || (left != 0 && to.pos == before && in.pos == consumed))
            break;
        plain.n = to.pos;
    }
    (void)ZSTD_freeDCtx(context);
    buf_free(bytes);
    *bytes = plain;
    if (plain.n > limit)
        return refusal_set(p->refusal, 413, "payload_too_large", "timers_payload_too_large",
                           "operation %zu: the payload has more than %zu bytes", p->index, limit);
    return left == 0 || timer_bad(p, "timers_bad_op", not_zstd);
}

/* The JSON that the base64 text holds; white space around it goes, as with a pushed payload. */
static bool timer_payload_decode(const struct timer_parse *p, struct slice text, bool packed,
                                 struct timer_op *op)
{
    struct buf bytes = {0};
    struct json_value value = {JSON_NULL, SLICE_LITERAL("null")};
    struct err err;
    size_t limit = (size_t)p->w->settings.timers_max_payload_bytes;
    bool ok = base64_decode(text, &bytes) ||
              refusal_set(p->refusal, 400, TIMERS_BAD, "timers_payload_not_base64",
                          "operation %zu: payload is not base64: " PAYLOAD_RULE, p->index);
    if (ok && packed)
        ok = timer_payload_unpack(p, &bytes);
    if (ok && bytes.n > limit)
        ok = refusal_set(p->refusal, 413, "payload_too_large", "timers_payload_too_large",
                         "operation %zu: the payload has %zu bytes, the limit is %zu", p->index,
                         bytes.n, limit);
    if (ok && bytes.n > 0 && !json_validate(buf_slice(&bytes), &value, &err))
        ok = refusal_set(p->refusal, 400, TIMERS_BAD, "timers_payload_not_json",
                         "operation %zu: payload: %s (" PAYLOAD_RULE ")", p->index, err.text);
    if (ok)
        op->payload = arena_copy(p->arena, value.raw);
    buf_free(&bytes);
    return ok;
}

static bool timer_payload(const struct timer_parse *p, const struct timer_members *m,
                          struct timer_op *op)
{
    struct err err;
    struct slice text;
    bool packed = false;
    if (json_present(m->encrypted) && m->encrypted.type != JSON_FALSE)
        return timer_bad(p, "timers_encrypted_conflict",
                         "encrypted must be false or left out: encryption is the server's");
    if (!json_field_bool(m->payload_zstd, "payloadZstd", &packed, &err))
        return timer_bad(p, "timers_bad_op", err.text);
    bool in_data = m->payload.type == JSON_ABSENT;
    if (in_data && m->data.type == JSON_ABSENT)
        return timer_bad(p, "timers_payload_required", "payload or data is required");
    if (!in_data && json_present(m->data))
        input_refuse("give payload or data, not both");
    if (m->payload.type == JSON_STRING) {
        if (!timer_string(p, "payload", m->payload, &text))
            return false;
        if (timer_payload_decode(p, text, packed, op))
            return true;
        bool other_text = strcmp(p->refusal->reason, "timers_payload_not_base64") == 0 ||
                          strcmp(p->refusal->reason, "timers_payload_not_json") == 0;
        if (!p->rider || packed || !other_text)
            return false;
    } else if (packed) {
        input_refuse("payloadZstd applies only to a base64 payload");
    }
    op->payload = in_data ? m->data.raw : m->payload.raw;
    size_t limit = (size_t)p->w->settings.timers_max_payload_bytes;
    if (op->payload.n > limit)
        return refusal_set(p->refusal, 413, "payload_too_large", "timers_payload_too_large",
                           "operation %zu: %s has %zu bytes, the limit is %zu", p->index,
                           in_data ? "data" : "the payload", op->payload.n, limit);
    return true;
}

static bool timer_op_parse(const struct timer_parse *p, struct json_value element,
                           struct timer_op *op)
{
    struct timer_members m;
    struct err err;
    const struct json_field fields[] = {{"op", &m.op},
                                        {"queue", &m.queue},
                                        {"timerKey", &m.timer_key},
                                        {"key", &m.key},
                                        {"partition", &m.partition},
                                        {"delayMs", &m.delay_ms},
                                        {"txn", &m.txn},
                                        {"payload", &m.payload},
                                        {"delaySeconds", &m.delay_seconds},
                                        {"deliverAt", &m.deliver_at},
                                        {"data", &m.data},
                                        {"traceId", &m.trace_id},
                                        {"headers", &m.headers},
                                        {"encrypted", &m.encrypted},
                                        {"payloadZstd", &m.payload_zstd}};
    if (element.type != JSON_OBJECT)
        return timer_bad(p, "timers_bad_op", "it is not an object");
    if (!json_field_pick(element, JSON_FIELDS(fields), &err))
        return timer_bad(p, "timers_bad_op", err.text);
    if (!timer_refuse_server_owned(p, element))
        return false;
    if (m.op.type != JSON_STRING || !json_string(m.op, p->arena, &op->name, &err) ||
        !(slice_is(op->name, "schedule") || slice_is(op->name, "reschedule") ||
          slice_is(op->name, "cancel")))
        return timer_bad_field(p, "unknown operation", "op", "schedule, reschedule or cancel",
                               m.op);
    op->cancel = slice_is(op->name, "cancel");
    if (op->cancel && !gate_allows(p->w->gate, p->r, ACCESS_READ_WRITE))
        return refusal_set(p->refusal, 403, GATE_FORBIDDEN, "timers_cancel_forbidden",
                           "operation %zu: cancel %s", p->index,
                           roles_needed(&p->w->settings, ACCESS_READ_WRITE, p->arena));
    if (m.queue.type != JSON_STRING || m.queue.raw.n == 2)
        return refusal_set(p->refusal, 400, TIMERS_BAD, "timers_queue_required",
                           "operation %zu: queue is required", p->index);
    if (p->rider && !json_present(m.timer_key))
        m.timer_key = m.key;
    if (!op->cancel)
        op->message_id = uuid_v7_ordered();
    if (!timer_name(p, "queue", m.queue, "queue is required", &op->queue) ||
        !timer_name(p, "timerKey", m.timer_key, "timerKey is required", &op->key) ||
        !timer_txn(p, m.txn, op))
        return false;
    if (op->cancel)
        return json_field_check_used(JSON_FIELDS(fields), " op queue timerKey key txn ", &err)
                   ? timer_admit(p, op)
                   : timer_bad(p, "timers_bad_op", err.text);
    op->partition = SLICE_LITERAL("Default");
    if (json_present(m.partition) &&
        !timer_name(p, "partition", m.partition, "partition, when present, must be non-empty",
                    &op->partition))
        return false;
    if (name_check("partition", op->partition, &err) != 0)
        return timer_bad(p, "timers_bad_op", err.text);
    if (!timer_admit(p, op) || !timer_time(p, &m, op) || !timer_payload(p, &m, op))
        return false;
    struct attributes attributes = payload_read_attributes(p->r, m.trace_id, m.headers);
    op->payload = payload_seal(p->w, p->r, op->queue, op->payload, &attributes);
    op->hash = txn_hash_of(op->txn);
    return true;
}

bool timer_ops_parse(struct worker *w, struct json_value array, bool rider, struct request *r,
                     struct timer_ops *out, struct refusal *refusal)
{
    struct arena *arena = request_arena(r);
    struct timer_parse p = {
        .w = w, .r = r, .scope = scope_of(r), .arena = arena, .refusal = refusal, .rider = rider};
    struct json_value element;
    *out = (struct timer_ops){0};
    for (struct json_iter it = json_iterate(array); json_next(&it, &element);)
        out->count++;
    if (out->count > TIMER_MAX_OPS)
        return refusal_set(refusal, 400, TIMERS_BAD, "timers_too_many_ops",
                           "%zu operations, the limit is %d", out->count, TIMER_MAX_OPS);
    out->list = arena_zarray(arena, out->count, sizeof *out->list);
    for (struct json_iter it = json_iterate(array); json_next(&it, &element); p.index++)
        if (!timer_op_parse(&p, element, &out->list[p.index]))
            return false;
    return true;
}

static void timer_bind_blobs(struct worker *w, const struct timer_ops *ops,
                             struct pg_params *params)
{
    pg_array_begin(params, PG_BYTEA);
    for (size_t i = 0; i < ops->count; i++) {
        const struct timer_op *op = &ops->list[i];
        if (op->cancel) {
            pg_array_null(params);
            continue;
        }
        struct store_message message = {
            .transaction_id = op->txn, .payload = op->payload, .id = op->message_id};
        pg_array_bytes(params, store_message_pack(w->packer, &message));
    }
    pg_array_end(params);
}

size_t timer_ops_messages(const struct timer_ops *ops)
{
    size_t count = 0;
    for (size_t i = 0; i < ops->count; i++)
        count += !ops->list[i].cancel;
    return count;
}

bool timer_ops_refuse(struct worker *w, struct request *r, const struct timer_ops *ops)
{
    for (size_t i = 0; i < ops->count; i++) {
        const struct timer_op *op = &ops->list[i];
        struct store_message message = {
            .transaction_id = op->txn, .payload = op->payload, .id = op->message_id};
        if (!op->cancel && (key_guard_refuses(w, r, op->queue, op->payload) ||
                            size_guard_refuses(w, r, op->queue, &message)))
            return true;
    }
    return false;
}

void timer_ops_audit_open(struct timer_ops *ops, struct request *r, const struct pg_call *pg)
{
    for (size_t i = 0; i < ops->count; i++) {
        struct timer_op *op = &ops->list[i];
        if (op->cancel)
            op->audit = audit_open(r, pg, "timer.cancel", false,
                                   AUDIT_FIELDS({"queue", op->queue}, {"key", op->key}));
    }
}

void timer_op_audit_result(const struct timer_op *op, struct slice status)
{
    if (slice_is(status, "cancelled"))
        audit_done(op->audit, 1);
}

void timer_ops_bind(struct worker *w, struct timer_ops *ops, struct pg_params *params)
{
    if (ops->bound_ms != 0 && ops->count > ops->pushed)
        timer_ask_for_outbox(w); /* the last try may have found its timer there */
    ops->bound_ms = clock_mono_ms();
    const struct timer_op *op = ops->list;
    PG_ARRAY(params, PG_TEXT, ops->count, op[i].name);
    PG_ARRAY(params, PG_TEXT, ops->count, op[i].queue);
    PG_ARRAY(params, PG_TEXT, ops->count, op[i].key);
    PG_ARRAY_IF(params, PG_TEXT, ops->count, !op[i].cancel, op[i].partition);
    PG_ARRAY_IF(params, PG_INT8, ops->count, !op[i].cancel, timer_op_delay(&op[i]));
    PG_ARRAY_IF(params, PG_BYTEA, ops->count, !op[i].cancel, op[i].txn);
    PG_ARRAY_IF(params, PG_UUID, ops->count, !op[i].cancel, &op[i].message_id);
    PG_ARRAY_IF(params, PG_BYTEA, ops->count, !op[i].cancel,
                (struct slice){(const char *)op[i].hash.bytes, TXN_HASH_SIZE});
    timer_bind_blobs(w, ops, params);
}

void timer_ops_bind_flows(const struct timer_ops *ops, struct pg_params *params)
{
    size_t count = ops->count;
    while (count > 0 && ops->list[count - 1].flow.n == 0)
        count--;
    if (count == 0) {
        pg_param_null(params);
        return;
    }
    struct buf json = {0};
    for (size_t i = 0; i < count; i++) {
        buf_putc(&json, i == 0 ? '[' : ',');
        buf_put_slice(&json, ops->list[i].flow.n > 0 ? ops->list[i].flow : SLICE_LITERAL("null"));
    }
    buf_putc(&json, ']');
    pg_param_text(params, buf_slice(&json));
    buf_free(&json);
}

void timer_ops_bind_granted(const struct timer_ops *ops, struct pg_params *params)
{
    size_t count = ops->count;
    while (count > 0 && ops->list[count - 1].granted.n == 0)
        count--;
    if (count == 0)
        pg_param_null(params);
    else
        PG_ARRAY_IF(params, PG_TEXT, count, ops->list[i].granted.n > 0, ops->list[i].granted);
}

static void timer_write_text(struct buf *out, const char *key, struct slice text)
{
    buf_printf(out, ",\"%s\":", key);
    if (text.p == NULL)
        BUF_PUT_LITERAL(out, "null");
    else
        json_write_string(out, text);
}

void timer_op_write(const struct timer_op *op, struct slice status, int64_t deliver_us,
                    struct slice txn, struct buf *out)
{
    bool scheduled = slice_is(status, "scheduled") || slice_is(status, "rescheduled");
    bool cancelled = slice_is(status, "cancelled");
    BUF_PUT_LITERAL(out, "\"ok\":");
    json_write_bool(out, scheduled || cancelled);
    timer_write_text(out, "status", status);
    timer_write_text(out, "queue", scope_plain_name(op->queue));
    timer_write_text(out, "timerKey", op->key);
    if (slice_is(status, "too_late"))
        return;
    timer_write_text(out, "txn", scheduled || cancelled ? txn : op->txn);
    if (!scheduled)
        return;
    BUF_PUT_LITERAL(out, ",\"messageId\":");
    json_write_uuid(out, &op->message_id);
    BUF_PUT_LITERAL(out, ",\"deliverAt\":");
    json_write_time(out, deliver_us);
}

static void timer_record_send(struct worker *w, struct timer_record record)
{
    for (int tries = 0; tries < 2; tries++) {
        if (w->timers_fifo < 0) {
            char path[PATH_MAX];
            fifo_path_timers(w->settings.run_dir, path, sizeof path);
            w->timers_fifo = fifo_open_writer(path);
        }
        if (w->timers_fifo < 0 || fifo_write(w->timers_fifo, &record, sizeof record) != FIFO_GONE)
            return; /* told, or it has plenty to read, or it looks when it starts */
        (void)close(w->timers_fifo);
        w->timers_fifo = -1;
    }
}

void timer_ops_tell_keeper(struct worker *w, const struct timer_ops *ops)
{
    int64_t earliest[2] = {INT64_MAX, INT64_MAX}; /* by whether they are paced */
    for (size_t i = 0; i < ops->count; i++) {
        bool paced =
            ops->list[i].flow.n > 0 || (i >= ops->count - ops->pushed && ops->list[i].delay_us > 0);
        if (!ops->list[i].cancel && ops->list[i].delay_us < earliest[paced])
            earliest[paced] = ops->list[i].delay_us;
    }
    for (size_t i = 0; i < ops->count; i++) /* polls time a retry themselves */
        if (ops->list[i].key.n > 6 && memcmp(ops->list[i].key.p, "retry:", 6) == 0)
            wake_send(w, table_hash(ops->list[i].queue, (struct slice){0}), 0, 0);
    for (uint64_t paced = 0; paced < 2; paced++)
        if (earliest[paced] != INT64_MAX)
            timer_record_send(
                w, timer_record_of(ops->bound_ms + (uint64_t)earliest[paced] / 1000, paced == 1));
}

void timer_ask_for_outbox(struct worker *w)
{
    timer_record_send(w, (struct timer_record){TIMER_RECORD_OUTBOX});
}

void timer_tell_keeper(struct worker *w, uint64_t due_ms)
{
    timer_record_send(w, timer_record_of(due_ms, false));
}
