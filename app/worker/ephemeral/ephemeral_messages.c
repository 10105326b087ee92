/* Push, pop and ack on ephemeral queues. */
#include "log/cipher.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/key_guard.h"
#include "worker/admission/message_rate.h"
#include "worker/core/payload.h"
#include "worker/ephemeral/ephemeral.h"
#include "worker/ephemeral/ephemeral_request.h"
#include "worker/wait/long_poll.h"
#include "worker/wait/wake.h"

enum { EPHEMERAL_MAX_BATCH = 10000 };

PG_STATEMENT(push_statement, "ephemeral_push", "select queen.ephemeral_push_v2($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_BYTEA_ARRAY, PG_INT4_ARRAY);

PG_STATEMENT(pop_statement, "ephemeral_pop",
             "select id, partition, attempts, payload, wait_ms, missing_key"
             " from queen.ephemeral_pop_v2($1, $2, $3, $4, $5, $6, $7)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_BOOL, PG_BOOL, PG_BYTEA_ARRAY);
enum { POP_ID, POP_PARTITION, POP_ATTEMPTS, POP_PAYLOAD, POP_WAIT_MS, POP_MISSING_KEY };

PG_STATEMENT(ack_statement, "ephemeral_ack", "select queen.ephemeral_ack_v1($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_TEXT_ARRAY, PG_BOOL_ARRAY);

/* For wake-ups. It differs from the hash of a durable queue with the same name. */
static uint64_t queue_hash(struct slice queue)
{
    return table_hash(queue, SLICE_LITERAL("ephemeral"));
}

struct ephemeral_push {
    struct admin_call call;
    struct slice queue, partition;
    struct slice *payloads;
    size_t count;
};

/* Unlogged tables reach the disk too, and these queues have no option for encryption. A broker
 * with a key therefore encrypts all of them. */
static void push_bind_payloads(const struct ephemeral_push *push, struct pg_params *params)
{
    struct worker *w = push->call.w;
    struct buf sealed = {0};
    pg_array_begin(params, PG_BYTEA);
    for (size_t i = 0; i < push->count; i++) {
        buf_clear(&sealed);
        if (worker_has_key(w))
            cipher_seal(w->cipher, push->payloads[i], &sealed);
        pg_array_bytes(params, sealed.n > 0 ? buf_slice(&sealed) : push->payloads[i]);
    }
    pg_array_end(params);
    buf_free(&sealed);
}

static void push_build(struct pg_job *job, struct pg_params *params)
{
    const struct ephemeral_push *push = TABLE_OWNER(job, struct ephemeral_push, call.pg.job);
    pg_param_text(params, push->queue);
    pg_param_text(params, push->partition);
    push_bind_payloads(push, params);
    PG_ARRAY(params, PG_INT4, push->count, (int32_t)push->payloads[i].n);
}

static int push_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    const struct ephemeral_push *push = TABLE_OWNER(call, struct ephemeral_push, call);
    if (!pg_is_null(result, 0, 0)) {
        ephemeral_write_error(body, "queue_full", pg_get_bytes(result, 0, 0));
        return 429;
    }
    wake_send(call->w, queue_hash(push->queue), table_hash(push->partition, (struct slice){0}), 0);
    buf_printf(body, "{\"pushed\":%zu}", push->count);
    return 201;
}

static bool push_read(struct ephemeral_push *push, struct request *r, struct err *err)
{
    struct json_value queue, partition, messages, payload;
    const struct json_field fields[] = {
        {"queue", &queue}, {"partition", &partition}, {"messages", &messages}};
    const struct json_field message_fields[] = {{"payload", &payload}};
    struct arena *arena = request_arena(r);
    if (!json_field_body(request_body(r), JSON_FIELDS(fields), err) ||
        !json_field_text(queue, "queue", arena, &push->queue, err) ||
        !json_field_text(partition, "partition", arena, &push->partition, err) ||
        !ephemeral_check_name("partition", &push->partition, "Default", err) ||
        !json_field_list(messages, "messages", EPHEMERAL_MAX_BATCH, &push->count, err))
        return false;
    push->payloads = arena_zarray(arena, push->count, sizeof *push->payloads);
    struct json_iter it = json_iterate(messages);
    for (size_t i = 0; i < push->count; i++) {
        if (!json_field_next_pick(&it, JSON_FIELDS(message_fields), err))
            return err_prefix(err, "messages[%zu]", i);
        if (payload.type == JSON_ABSENT)
            return err_set(err, "messages[%zu]: payload is required", i);
        push->payloads[i] = payload.raw;
    }
    return true;
}

static void push_start(struct admin_call *call)
{
    const struct ephemeral_push *push = TABLE_OWNER(call, struct ephemeral_push, call);
    if (!key_guard_refuses_ephemeral(call->w, call->r, push->queue))
        admin_call_start(call);
}

void ephemeral_handle_push(const struct route_call *c)
{
    struct ephemeral_push *push = arena_zarray(request_arena(c->r), 1, sizeof *push);
    struct err err;
    if (!ephemeral_admit(c->r, push_read(push, c->r, &err), &push->queue, &err) ||
        storage_refuses(c->w, c->r) || message_rate_refuses(c->w, c->r, push->count))
        return;
    admin_call_init(&push->call, c->w, c->r, &push_statement, push_build);
    push->call.render = push_render;
    push->call.pg.once = true;
    key_guard_await(&push->call, push_start);
}

struct ephemeral_pop {
    struct long_poll poll;
    struct slice queue, group;
    struct slice partition; /* empty = any */
    int64_t batch, timeout_ms;
    bool wait, auto_ack;
};

static void pop_build(struct pg_job *job, struct pg_params *params)
{
    const struct ephemeral_pop *pop = TABLE_OWNER(job, struct ephemeral_pop, poll.call.pg.job);
    pg_param_text(params, pop->queue);
    pg_param_text(params, pop->partition);
    pg_param_text(params, pop->group);
    pg_param_int4(params, (int32_t)pop->batch);
    pg_param_bool(params, pop->auto_ack);
    pg_param_bool(params, !pop->poll.last);
    const struct cipher *cipher = pop->poll.call.w->cipher;
    pg_array_begin(params, PG_BYTEA);
    for (size_t i = 0; cipher_key_id(cipher, i).n > 0; i++)
        pg_array_bytes(params, cipher_key_id(cipher, i));
    pg_array_end(params);
}

static void pop_write_message(struct worker *w, const PGresult *result, int row, struct buf *body)
{
    const struct frame frame = {.payload = pg_get_bytes(result, row, POP_PAYLOAD)};
    struct payload payload;
    struct err err;
    payload_open(&frame, &payload);
    BUF_PUT_LITERAL(body, "{\"id\":");
    json_write_string(body, pg_get_bytes(result, row, POP_ID));
    BUF_PUT_LITERAL(body, ",\"partition\":");
    json_write_string(body, pg_get_bytes(result, row, POP_PARTITION));
    buf_printf(body, ",\"attempts\":%d,\"payload\":", pg_get_int4(result, row, POP_ATTEMPTS));
    if (!payload_write_json(w, &payload, body, &err)) {
        BUF_PUT_LITERAL(body, ",\"decryptionError\":");
        json_write_string(body, slice_of(err.text));
    }
    buf_putc(body, '}');
}

static int pop_render(struct long_poll *poll, const PGresult *result, struct buf *body)
{
    const struct ephemeral_pop *pop = TABLE_OWNER(poll, struct ephemeral_pop, poll);
    int rows = PQntuples(result);
    if (rows == 0 && !poll->last)
        return 0;
    if (rows > 0 && !pg_is_null(result, 0, POP_MISSING_KEY)) {
        request_add_header(poll->call.r, "Retry-After", slice_of("5"));
        buf_printf(body,
                   "{\"error\":\"a message is encrypted with key %s, which is not in "
                   "QUEEN_ENCRYPTION_KEY or QUEEN_ENCRYPTION_OLD_KEYS; nothing was consumed\","
                   "\"code\":\"decryption_failed\"}",
                   PQgetvalue(result, 0, POP_MISSING_KEY));
        return 503;
    }
    if (rows > 0 && pg_is_null(result, 0, POP_ID)) { /* the window is still open */
        if (!pg_is_null(result, 0, POP_WAIT_MS) &&
            pg_get_int8(result, 0, POP_WAIT_MS) < LONG_POLL_FALLBACK_MS)
            poll->again_ms = (uint64_t)pg_get_int8(result, 0, POP_WAIT_MS);
        return 0;
    }
    BUF_PUT_LITERAL(body, "{\"queue\":");
    json_write_string(body, scope_plain_name(pop->queue));
    BUF_PUT_LITERAL(body, ",\"messages\":[");
    for (int row = 0; row < rows; row++) {
        if (row > 0)
            buf_putc(body, ',');
        pop_write_message(poll->call.w, result, row, body);
    }
    BUF_PUT_LITERAL(body, "]}");
    return 200;
}

static bool pop_read(struct ephemeral_pop *pop, const struct route_call *c, struct err *err)
{
    struct arena *arena = request_arena(c->r);
    struct slice path, query;
    bool commit = false;
    uri_split(request_head(c->r)->target, &path, &query);
    pop->batch = 1;
    pop->timeout_ms = c->w->settings.pop_default_timeout_ms;
    if (!uri_param_text(query, "queue", arena, &pop->queue, err) ||
        !uri_param_text(query, "partition", arena, &pop->partition, err) ||
        !uri_param_text(query, "group", arena, &pop->group, err) ||
        !uri_param_int(query, "batch", &pop->batch, err) ||
        !uri_param_int(query, "timeout", &pop->timeout_ms, err) ||
        !uri_param_bool(query, "wait", &pop->wait, err) ||
        !uri_param_bool(query, "autoAck", &pop->auto_ack, err) ||
        !uri_param_bool(query, "commitOnDelivery", &commit, err))
        return false;
    pop->auto_ack |= commit;
    pop->batch = input_cap("batch", pop->batch, 1, EPHEMERAL_MAX_BATCH);
    pop->timeout_ms = input_cap("timeout", pop->timeout_ms, 0, c->w->settings.pop_max_timeout_ms);
    return ephemeral_check_name("partition", &pop->partition, "", err) &&
           ephemeral_check_name("group", &pop->group, QUEUE_MODE_GROUP, err);
}

void ephemeral_handle_pop(const struct route_call *c)
{
    struct ephemeral_pop *pop = arena_zarray(request_arena(c->r), 1, sizeof *pop);
    struct err err;
    if (!ephemeral_admit(c->r, pop_read(pop, c, &err), &pop->queue, &err))
        return;
    uint64_t queue = queue_hash(pop->queue);
    admin_call_init(&pop->poll.call, c->w, c->r, &pop_statement, pop_build);
    pop->poll.call.pg.once = true;
    pop->poll.render = pop_render;
    pop->poll.key = 31 * queue + table_hash(pop->group, pop->partition);
    if (pop->partition.n > 0)
        pop->poll.partition = table_hash(pop->partition, (struct slice){0});
    long_poll_run(&pop->poll, pop->wait ? pop->timeout_ms : 0, &queue, 1);
}

struct ephemeral_ack {
    struct admin_call call;
    struct slice queue, group;
    struct slice *ids;
    bool *completed;
    size_t count;
    bool redelivers;
};

static void ack_build(struct pg_job *job, struct pg_params *params)
{
    const struct ephemeral_ack *ack = TABLE_OWNER(job, struct ephemeral_ack, call.pg.job);
    pg_param_text(params, ack->queue);
    pg_param_text(params, ack->group);
    PG_ARRAY(params, PG_TEXT, ack->count, ack->ids[i]);
    PG_ARRAY(params, PG_BOOL, ack->count, ack->completed[i]);
}

static int ack_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    const struct ephemeral_ack *ack = TABLE_OWNER(call, struct ephemeral_ack, call);
    if (ack->redelivers)
        wake_send(call->w, queue_hash(ack->queue), 0, 0);
    buf_put_slice(body, pg_get_bytes(result, 0, 0));
    return 200;
}

static bool ack_read_item(struct json_iter *it, struct arena *arena, struct slice *id_text,
                          bool *completed, struct err *err)
{
    struct json_value id, status;
    const struct json_field fields[] = {{"id", &id}, {"status", &status}, {"error", NULL}};
    struct slice word = SLICE_LITERAL("completed");
    if (!json_field_next_pick(it, JSON_FIELDS(fields), err) ||
        !json_field_text(id, "id", arena, id_text, err) ||
        !json_field_text(status, "status", arena, &word, err))
        return false;
    if (id_text->n == 0)
        return err_set(err, "id is required");
    *completed = slice_is(word, "completed");
    return *completed || slice_is(word, "failed") || slice_is(word, "retry") ||
           err_set(err, "status must be completed, failed or retry");
}

static bool ack_read(struct ephemeral_ack *ack, struct request *r, struct err *err)
{
    struct json_value queue, group, acks;
    const struct json_field fields[] = {{"queue", &queue}, {"group", &group}, {"acks", &acks}};
    struct arena *arena = request_arena(r);
    if (!json_field_body(request_body(r), JSON_FIELDS(fields), err) ||
        !json_field_text(queue, "queue", arena, &ack->queue, err) ||
        !json_field_text(group, "group", arena, &ack->group, err) ||
        !ephemeral_check_name("group", &ack->group, QUEUE_MODE_GROUP, err) ||
        !json_field_list(acks, "acks", EPHEMERAL_MAX_BATCH, &ack->count, err))
        return false;
    ack->ids = arena_zarray(arena, ack->count, sizeof *ack->ids);
    ack->completed = arena_zarray(arena, ack->count, sizeof *ack->completed);
    struct json_iter it = json_iterate(acks);
    for (size_t i = 0; i < ack->count; i++) {
        if (!ack_read_item(&it, arena, &ack->ids[i], &ack->completed[i], err))
            return err_prefix(err, "acks[%zu]", i);
        ack->redelivers |= !ack->completed[i];
    }
    return true;
}

void ephemeral_handle_ack(const struct route_call *c)
{
    struct ephemeral_ack *ack = arena_zarray(request_arena(c->r), 1, sizeof *ack);
    struct err err;
    if (!ephemeral_admit(c->r, ack_read(ack, c->r, &err), &ack->queue, &err))
        return;
    admin_call_init(&ack->call, c->w, c->r, &ack_statement, ack_build);
    ack->call.render = ack_render;
    ack->call.pg.once = true;
    admin_call_start(&ack->call);
}
