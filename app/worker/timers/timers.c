/* Timer routes: batches, one timer, a queue's timers (contract 2, section 6). */
#include "worker/timers/timers.h"

#include "base/logger.h"
#include "fcgi/request_input.h"
#include "pg/sqlstate.h"
#include "wire/base64.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/key_guard.h"
#include "worker/access/task_guard.h"
#include "worker/admission/admission.h"
#include "worker/admission/message_rate.h"
#include "worker/call/admin.h"
#include "worker/core/payload.h"
#include "worker/timers/outbox_wait.h"
#include "worker/timers/timer_ops.h"
#include "worker/timers/timer_owner.h"

enum { TIMERS_DEFAULT_LIMIT = 100, TIMERS_MAX_LIMIT = 1000, TIMERS_PREFIX_BYTES = 128 };

/* Only its frame has the transaction id of a cancelled retry. The statement's snapshot still shows
 * the retry as a timer. */
PG_STATEMENT(apply_statement, "timers_apply",
             "select ordinal, status, deliver_at, txn, frame,"
             " case when sum(length(blob)) over (order by ordinal) < 64 << 20 then blob end"
             " from queen.log_timers_apply_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, null,"
             "  p_owner => $10, p_own_ids => $11, p_granted => $12::jsonb[]) as a"
             " left join lateral (select frame, blob"
             "  from queen.log_timers_get_v2($2[a.ordinal], $3[a.ordinal])"
             "  where a.status = 'cancelled' and a.txn is null offset 0) as retry on true"
             " order by ordinal",
             TIMER_PARAM_TYPES, PG_TEXT, PG_UUID_ARRAY, PG_TEXT_ARRAY);
enum { APPLY_ORDINAL, APPLY_STATUS, APPLY_DELIVER_AT, APPLY_TXN, APPLY_FRAME, APPLY_BLOB };

PG_STATEMENT(unowned_statement, "timers_unowned",
             "select message_id, blob from queen.timers_unowned_v1($1, $2, $3)", PG_TEXT_ARRAY,
             PG_TEXT_ARRAY, PG_UUID_ARRAY);

PG_STATEMENT(get_statement, "timers_get",
             "select timer_key, partition, deliver_at, txn, message_id, attempts, last_error,"
             " created_at, updated_at, blob, frame from queen.log_timers_get_v2($1, $2)"
             " where queen.timer_grant_check_v1(nullif($3, '')::jsonb, timer_key, partition)",
             PG_TEXT, PG_TEXT, PG_TEXT);

PG_STATEMENT(list_statement, "timers_list",
             "select timer_key, partition, deliver_at, txn, message_id, attempts, last_error,"
             " created_at, updated_at, blob, frame from queen.log_timers_page_v2($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_INT4, PG_BOOL);

PG_STATEMENT(count_statement, "timers_count",
             "select queen.log_timers_count_v1($1, $2, nullif($3, '')::jsonb)", PG_TEXT, PG_TEXT,
             PG_TEXT);

enum {
    TIMER_KEY,
    TIMER_PARTITION,
    TIMER_DELIVER_AT,
    TIMER_TXN,
    TIMER_MESSAGE_ID,
    TIMER_ATTEMPTS,
    TIMER_LAST_ERROR,
    TIMER_CREATED_AT,
    TIMER_UPDATED_AT,
    TIMER_BLOB,
    TIMER_FRAME,
};

struct timers_call {
    struct admin_call admin;
    struct timer_ops ops;
    struct timer_owner owner;
    struct outbox_wait outbox;
    bool single; /* one timer in the path: the answer is the result itself */
};

static struct timers_call *timers_call_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct timers_call, admin);
}

/* Whether there are cancels among the schedules. */
static bool timers_are_mixed(const struct timer_ops *ops)
{
    size_t cancels = 0;
    for (size_t i = 0; i < ops->count; i++)
        cancels += ops->list[i].cancel;
    return cancels > 0 && cancels < ops->count;
}

static void timers_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct refusal refusal;
    if (storage_failed(call->w, call->r, &call->pg, outcome))
        return;
    if (strcmp(outcome->sqlstate, SQLSTATE_SCOPE_DENIED) == 0) {
        request_set_code(call->r, SCOPE_DENIED);
        (void)refusal_set(&refusal, 403, "timers_bad_request", "timers_bad_op", "%s",
                          outcome->text);
    } else {
        refusal_from_outcome(&refusal, "timers", outcome, call->pg.unsettled);
    }
    /* Cancels work while schedules are switched off, but not in one batch with them. */
    if (strcmp(outcome->sqlstate, SQLSTATE_SWITCHED_OFF) == 0 &&
        timers_are_mixed(&timers_call_of(call)->ops))
        refusal.headers = SLICE_LITERAL("Retry-After: 1\r\n"
                                        "x-queen-timers-hint: send the cancels alone\r\n");
    refusal_answer(call->r, &refusal);
}

static void timers_refuse(struct request *r, const char *reason, const char *text)
{
    struct refusal refusal;
    (void)refusal_set(&refusal, 400, "timers_bad_request", reason, "%s", text);
    refusal_answer(r, &refusal);
}

static struct timers_call *
timers_call_new(struct worker *w, struct request *r, const struct pg_statement *statement,
                void (*build)(struct pg_job *, struct pg_params *),
                int (*render)(struct admin_call *, const PGresult *, struct buf *))
{
    struct timers_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(&call->admin, w, r, statement, build);
    call->admin.render = render;
    call->admin.fail = timers_fail;
    return call;
}

static void apply_build(struct pg_job *job, struct pg_params *params)
{
    struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    struct timers_call *timers = timers_call_of(call);
    timer_ops_bind(call->w, &timers->ops, params);
    timer_owner_bind_name(&timers->owner, params);
    timer_owner_bind_ids(&timers->owner, params);
    timer_ops_bind_granted(&timers->ops, params);
}

static struct slice apply_txn(struct worker *w, const PGresult *r, int row)
{
    struct err err;
    struct frame frame;
    if (!pg_is_null(r, row, APPLY_TXN))
        return pg_get_bytes(r, row, APPLY_TXN);
    if (!pg_is_null(r, row, APPLY_BLOB) && !pg_is_null(r, row, APPLY_FRAME) &&
        segment_read_frame(w->unpacker, pg_get_bytes(r, row, APPLY_BLOB),
                           pg_get_int4(r, row, APPLY_FRAME), &frame, &err))
        return frame.transaction_id;
    return (struct slice){0};
}

static int apply_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct timers_call *timers = timers_call_of(call);
    if ((size_t)PQntuples(r) != timers->ops.count)
        die("log_timers_apply_v1 gave %d results for %zu operations", PQntuples(r),
            timers->ops.count);
    if (!timers->single)
        BUF_PUT_LITERAL(body, "{\"results\":[");
    for (int row = 0; row < PQntuples(r); row++) {
        bool due = !pg_is_null(r, row, APPLY_DELIVER_AT);
        timer_op_audit_result(&timers->ops.list[row], pg_get_bytes(r, row, APPLY_STATUS));
        if (row > 0)
            buf_putc(body, ',');
        buf_putc(body, '{');
        timer_op_write(&timers->ops.list[row], pg_get_bytes(r, row, APPLY_STATUS),
                       due ? pg_get_time_us(r, row, APPLY_DELIVER_AT) : 0,
                       apply_txn(call->w, r, row), body);
        buf_putc(body, '}');
    }
    if (!timers->single)
        BUF_PUT_LITERAL(body, "]}");
    timer_ops_tell_keeper(call->w, &timers->ops);
    return 200;
}

static void unowned_build(struct pg_job *job, struct pg_params *params)
{
    const struct timers_call *call = timers_call_of(TABLE_OWNER(job, struct admin_call, pg.job));
    PG_ARRAY(params, PG_TEXT, call->ops.count, call->ops.list[i].queue);
    PG_ARRAY(params, PG_TEXT, call->ops.count, call->ops.list[i].key);
    timer_owner_bind_ids(&call->owner, params);
}

/* Tries again even if it finds nothing, because the timer may have fired or got an owner since. */
static int unowned_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    timer_owner_find_ids(&timers_call_of(call)->owner, call->w, call->r, r);
    admin_call_next(call, &apply_statement, apply_build, apply_render);
    return 0;
}

static void batch_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    const struct timer_owner *owner = &timers_call_of(call)->owner;
    if (outcome->status != PG_REFUSED || strcmp(outcome->sqlstate, SQLSTATE_TIMER_NOT_OWN) != 0)
        timers_fail(call, outcome);
    else if (owner->may_find_ids)
        admin_call_next(call, &unowned_statement, unowned_build, unowned_render);
    else
        timer_owner_refuse(owner, call->w, call->r, outcome->text);
}

static void apply_start(struct timers_call *call)
{
    timer_ops_audit_open(&call->ops, call->admin.r, &call->admin.pg);
    call->admin.pg.once = true;
    admin_call_start(&call->admin);
}

static void batch_start(struct admin_call *admin)
{
    struct timers_call *call = timers_call_of(admin);
    if (timer_ops_refuse(admin->w, admin->r, &call->ops))
        return;
    WORKER_COUNT(admin->w, timer_operations, call->ops.count);
    apply_start(call);
}

static bool batch_has_one_queue(const struct timer_ops *ops)
{
    for (size_t i = 1; i < ops->count; i++)
        if (!slice_equal(ops->list[i].queue, ops->list[0].queue))
            return false;
    return true;
}

static void batch_check_task(struct admin_call *admin)
{
    const struct timer_ops *ops = &timers_call_of(admin)->ops;
    if (request_is_of_task(admin->r) && !batch_has_one_queue(ops))
        task_guard_answer_mixed(admin->r);
    else
        task_guard_await(admin, ops->list[0].queue, batch_start);
}

void timers_handle_batch(const struct route_call *c)
{
    struct worker *w = c->w;
    struct request *r = c->r;
    struct err err;
    struct refusal refusal;
    struct json_value operations;
    if (!json_field_array_body(request_body(r), "operations", &operations, &err)) {
        timers_refuse(r, "timers_bad_body", err.text);
        return;
    }
    struct timers_call *call = timers_call_new(w, r, &apply_statement, apply_build, apply_render);
    if (!timer_ops_parse(w, operations, false, r, &call->ops, &refusal)) {
        refusal_answer(r, &refusal);
        return;
    }
    call->owner = timer_owner_of(w, r);
    call->admin.fail = batch_fail;
    if (!timer_ops_schedule(&call->ops))
        batch_start(&call->admin);
    else if (!storage_refuses(w, r) && !message_rate_refuses(w, r, timer_ops_messages(&call->ops)))
        key_guard_await(&call->admin, batch_check_task);
}

/* Names in the path; queue becomes the stored name. True when they were refused. Only a list needs
 * all partitions, because the other calls obey timer_granted_partitions(). */
static bool timers_refuse_path(struct request *r, enum grant_op op, struct slice *queue,
                               struct grant_pattern key)
{
    struct err err;
    struct grant_need need = {.op = op, .key = key};
    if (grant_is_all(key))
        need.partition = grant_all();
    int status = scope_queue_for(scope_of(r), need, queue, &err);
    if (status == 0 && key.match == MATCH_NAME)
        status = name_check("timerKey", key.text, &err);
    if (status == 0)
        return false;
    struct refusal refusal;
    (void)refusal_set(&refusal, status, status == 413 ? "payload_too_large" : "timers_bad_request",
                      "timers_bad_op", "%s", err.text);
    refusal_answer(r, &refusal);
    return true;
}

/* The txn of a body that is an object, unless the query has one. */
static struct slice cancel_txn(struct request *r, struct slice in_query)
{
    struct json_value body, txn;
    if (!json_field_optional_document(request_body(r), &body, NULL) || body.type != JSON_OBJECT ||
        !json_field_pick(body, &(struct json_field){"txn", &txn}, 1, NULL) || !json_present(txn))
        return in_query;
    struct slice in_body = json_prose(txn, request_arena(r));
    if (in_query.p == NULL)
        return in_body;
    if (!slice_equal(in_query, in_body))
        input_refuse("txn differs between the query and the body");
    return in_query;
}

void timers_handle_cancel(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice queue = c->names[0];
    struct slice key = c->names[1];
    struct err err;
    struct slice path, query, txn = {0};
    if (timers_refuse_path(r, GRANT_TIMERS_WRITE, &queue, grant_name(key)))
        return;
    uri_split(request_head(r)->target, &path, &query);
    if (!uri_param_text(query, "txn", request_arena(r), &txn, &err)) {
        timers_refuse(r, "timers_bad_op", err.text);
        return;
    }
    txn = cancel_txn(r, txn);
    struct timers_call *call =
        timers_call_new(c->w, r, &apply_statement, apply_build, apply_render);
    call->ops.count = 1;
    call->ops.list = arena_zarray(request_arena(r), 1, sizeof *call->ops.list);
    call->ops.list[0] = (struct timer_op){
        .cancel = true, .name = SLICE_LITERAL("cancel"), .queue = queue, .key = key, .txn = txn};
    call->ops.list[0].granted =
        timer_granted_partitions(scope_of(r), GRANT_TIMERS_WRITE, queue, grant_name(key));
    call->single = true;
    apply_start(call);
}

static void timers_write_name(struct buf *body, const char *key, struct slice text)
{
    buf_printf(body, "\"%s\":", key);
    json_write_string(body, text);
}

struct timer_message {
    struct frame frame;
    struct payload payload;
};

/* The row of a waiting retry has no ids, so they come from its frame. */
static void timers_open_message(struct worker *w, struct slice queue, const PGresult *r, int row,
                                struct timer_message *out)
{
    struct err err;
    struct frame frame;
    *out = (struct timer_message){0};
    if (!pg_is_null(r, row, TIMER_FRAME) &&
        segment_read_frame(w->unpacker, pg_get_bytes(r, row, TIMER_BLOB),
                           pg_get_int4(r, row, TIMER_FRAME), &frame, &err)) {
        out->frame = frame;
        payload_open(&out->frame, &out->payload);
    } else {
        LOGGER_EVENT(LOGGER_ERROR, "timers", "the message of a timer cannot be read",
                     {"queue", scope_plain_name(queue)},
                     {"timer_key", pg_get_bytes(r, row, TIMER_KEY)});
    }
    if (!pg_is_null(r, row, TIMER_TXN)) {
        out->frame.transaction_id = pg_get_bytes(r, row, TIMER_TXN);
        out->frame.message_id = pg_get_uuid(r, row, TIMER_MESSAGE_ID);
    }
}

static void timers_write_row(struct buf *body, struct slice queue, const PGresult *r, int row,
                             const struct timer_message *message)
{
    const struct payload *payload = &message->payload;
    timers_write_name(body, "queue", scope_plain_name(queue));
    buf_putc(body, ',');
    timers_write_name(body, "timerKey", pg_get_bytes(r, row, TIMER_KEY));
    buf_putc(body, ',');
    timers_write_name(body, "partition", pg_get_bytes(r, row, TIMER_PARTITION));
    BUF_PUT_LITERAL(body, ",\"deliverAt\":");
    json_write_time(body, pg_get_time_us(r, row, TIMER_DELIVER_AT));
    buf_putc(body, ',');
    timers_write_name(body, "txn", message->frame.transaction_id);
    BUF_PUT_LITERAL(body, ",\"messageId\":");
    json_write_uuid(body, &message->frame.message_id);
    BUF_PUT_LITERAL(body, ",\"payloadZstd\":false,\"encrypted\":");
    json_write_bool(body, payload->encrypted);
    payload_write_attributes(payload, SHOW_ALL, SHOW_PRODUCER, body);
    buf_printf(body, ",\"attempts\":%d,\"lastError\":", (int)pg_get_int4(r, row, TIMER_ATTEMPTS));
    if (pg_is_null(r, row, TIMER_LAST_ERROR))
        BUF_PUT_LITERAL(body, "null");
    else
        json_write_string(body, pg_get_bytes(r, row, TIMER_LAST_ERROR));
    BUF_PUT_LITERAL(body, ",\"claimed\":false,\"createdAt\":");
    json_write_time(body, pg_get_time_us(r, row, TIMER_CREATED_AT));
    BUF_PUT_LITERAL(body, ",\"updatedAt\":");
    json_write_time(body, pg_get_time_us(r, row, TIMER_UPDATED_AT));
}

static void read_run(struct admin_call *admin)
{
    if (!timers_call_of(admin)->outbox.drained)
        request_warn(admin->r, OUTBOX_WAIT_WARNING);
    admin_call_start(admin);
}

static void read_start(struct timers_call *call)
{
    call->outbox.queue = call->admin.text[0];
    outbox_wait_run(&call->outbox, &call->admin, read_run);
}

static void get_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[0]);
    pg_param_text(params, call->text[1]);
    pg_param_text(params, call->text[2]);
}

static void get_write_payload(struct worker *w, const struct payload *payload, struct buf *body)
{
    struct err err;
    struct buf json = {0};
    BUF_PUT_LITERAL(body, ",\"payload\":");
    if (payload->content.p == NULL) {
        BUF_PUT_LITERAL(body, "null");
    } else if (payload_write_json(w, payload, &json, &err)) {
        buf_putc(body, '"');
        base64_encode(buf_slice(&json), body);
        buf_putc(body, '"');
    } else {
        BUF_PUT_LITERAL(body, "null,");
        timers_write_name(body, "decryptionError", slice_of(err.text));
    }
    buf_free(&json);
}

static int get_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (PQntuples(r) == 0) {
        BUF_PUT_LITERAL(body, "{\"found\":false,");
        timers_write_name(body, "queue", scope_plain_name(call->text[0]));
        buf_putc(body, ',');
        timers_write_name(body, "timerKey", call->text[1]);
    } else {
        BUF_PUT_LITERAL(body, "{\"found\":true,");
        struct timer_message message;
        timers_open_message(call->w, call->text[0], r, 0, &message);
        timers_write_row(body, call->text[0], r, 0, &message);
        get_write_payload(call->w, &message.payload, body);
    }
    buf_putc(body, '}');
    return 200;
}

void timers_handle_get(const struct route_call *c)
{
    struct slice queue = c->names[0];
    struct slice key = c->names[1];
    if (timers_refuse_path(c->r, GRANT_TIMERS_READ, &queue, grant_name(key)))
        return;
    struct timers_call *call = timers_call_new(c->w, c->r, &get_statement, get_build, get_render);
    call->admin.text[0] = queue;
    call->admin.text[1] = key;
    call->admin.text[2] =
        timer_granted_partitions(scope_of(c->r), GRANT_TIMERS_READ, queue, grant_name(key));
    call->outbox.transaction_id = key;
    read_start(call);
}

static void list_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[0]);
    pg_param_text(params, call->text[1]);
    pg_param_int4(params, (int32_t)call->number[0] + 1); /* one more: is there a next page? */
    pg_param_bool(params, call->number[1] != 0);
}

static int list_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    int count = 0;
    while (count < PQntuples(r) && count < call->number[0] && !pg_is_null(r, count, TIMER_BLOB))
        count++;
    bool truncated = count < PQntuples(r);
    BUF_PUT_LITERAL(body, "{\"rows\":[");
    for (int row = 0; row < count; row++) {
        if (row > 0)
            buf_putc(body, ',');
        buf_putc(body, '{');
        struct timer_message message;
        timers_open_message(call->w, call->text[0], r, row, &message);
        timers_write_row(body, call->text[0], r, row, &message);
        buf_putc(body, '}');
    }
    BUF_PUT_LITERAL(body, "],\"truncated\":");
    json_write_bool(body, truncated);
    BUF_PUT_LITERAL(body, ",\"nextAfter\":");
    if (truncated)
        json_write_string(body, pg_get_bytes(r, count - 1, TIMER_KEY));
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, '}');
    return 200;
}

static int count_render(struct admin_call *, const PGresult *r, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"count\":");
    buf_put_int(body, pg_get_int8(r, 0, 0));
    buf_putc(body, '}');
    return 200;
}

/* The request's state while a count waits among the reports. */
struct timers_count {
    struct worker *w;
    struct slice queue, prefix;
};

static void timers_count_start(struct request *r)
{
    const struct timers_count *count = request_state(r);
    struct timers_call *call =
        timers_call_new(count->w, r, &count_statement, get_build, count_render);
    call->admin.text[0] = count->queue;
    call->admin.text[1] = count->prefix;
    call->admin.text[2] = timer_granted_partitions(scope_of(r), GRANT_TIMERS_READ, count->queue,
                                                   grant_prefix(count->prefix));
    read_start(call);
}

/* ?mode=count&prefix= */
static void timers_count(struct worker *w, struct request *r, struct slice queue,
                         struct slice prefix)
{
    if (prefix.n == 0) {
        timers_refuse(r, "timers_count_prefix_required", "prefix is required and not empty");
    } else if (prefix.n > TIMERS_PREFIX_BYTES) {
        timers_refuse(r, "timers_count_prefix_too_long", "the prefix has more than 128 bytes");
    } else {
        struct timers_count *count = arena_alloc(request_arena(r), sizeof *count);
        *count = (struct timers_count){w, queue, prefix};
        request_set_state(r, count);
        admission_change(r, WORK_REPORT, timers_count_start);
    }
}

void timers_handle_list(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice queue = c->names[0];
    struct err err;
    struct slice path, query, mode = SLICE_LITERAL("list"), prefix = {0}, after = {0}, number = {0};
    struct arena *arena = request_arena(r);
    int64_t limit = TIMERS_DEFAULT_LIMIT;
    bool retries = true;
    uri_split(request_head(r)->target, &path, &query);
    bool ok = uri_param_text(query, "mode", arena, &mode, &err) &&
              uri_param_text(query, "prefix", arena, &prefix, &err) &&
              uri_param_text(query, "after", arena, &after, &err) &&
              uri_param_text(query, "limit", arena, &number, &err);
    bool counts = ok && slice_is(mode, "count");
    if (timers_refuse_path(r, GRANT_TIMERS_READ, &queue,
                           counts && prefix.n > 0 ? grant_prefix(prefix) : grant_all()))
        return;
    if (!ok) {
        timers_refuse(r, "timers_bad_op", err.text);
    } else if (counts) {
        if (after.p != NULL || number.p != NULL)
            timers_refuse(r, "timers_count_page_parameters", "a count takes no after and no limit");
        else if (prefix.n > 0 && name_check("prefix", prefix, &err) == 400)
            timers_refuse(r, "timers_count_prefix_invalid", err.text);
        else
            timers_count(c->w, r, queue, prefix);
    } else if (!slice_is(mode, "list")) {
        timers_refuse(r, "timers_read_mode_unknown", "mode must be list or count");
    } else if (!uri_param_int(query, "limit", &limit, &err) ||
               !uri_param_bool(query, "retries", &retries, &err) ||
               (after.n > 0 && name_check("after", after, &err) != 0)) {
        timers_refuse(r, "timers_bad_op", err.text);
    } else {
        struct timers_call *call =
            timers_call_new(c->w, r, &list_statement, list_build, list_render);
        call->admin.text[0] = queue;
        call->admin.text[1] = after;
        if (prefix.n > 0)
            input_refuse("prefix applies only to mode=count");
        call->admin.number[0] = input_clamp("limit", limit, 1, TIMERS_MAX_LIMIT);
        call->admin.number[1] = retries;
        read_start(call);
    }
}
