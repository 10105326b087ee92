/* Key/value routes: batches, single keys, and the listings (contract 2, section 5). */
#include "worker/kv/kv.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/batch/batcher.h"
#include "worker/call/admin.h"
#include "worker/kv/kv_audit.h"
#include "worker/kv/kv_condition.h"
#include "worker/kv/kv_grants.h"

enum { KV_MAX_OPS = 256, KV_MAX_NAMESPACES = 1000, KV_LIST_BYTES = 4 * 1024 * 1024 };

PG_STATEMENT(call_statement, "kv_call", "select index, result from queen.kv_call_v2($1::jsonb, $2)",
             PG_TEXT, PG_TEXT_ARRAY);
enum { CALL_INDEX, CALL_RESULT };

PG_STATEMENT(namespaces_statement, "kv_namespaces",
             "select namespace, keys from queen.kv_namespaces_v1($1)", PG_INT4);

PG_STATEMENT(list_statement, "kv_list",
             "select rows, truncated, last_key, bytes"
             " from queen.kv_page_v1(queen.tenant_prefix_v1(queen.scope_tenant_v1()) || $1,"
             " $2, $3, $4, $5, $6, $7, now())",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT8, PG_BOOL, PG_BOOL);
enum { LIST_ROWS, LIST_TRUNCATED, LIST_LAST_KEY, LIST_BYTES };

/* An admin call with what a key/value call has beside it. */
struct kv_call {
    struct admin_call admin;
    struct kv_ops ops;
    struct batch_member member;
    bool single;   /* one key in the path: the answer is the result itself */
    int64_t limit; /* of a listing, as are these: */
    bool keys_only, include_expired;
};

/* Calls that write, merged into one for a shared commit. In the batch's arena. */
struct kv_merged {
    struct pg_call pg;
    struct batch *batch;
    struct kv_ops ops;
};

static void kv_run_alone(struct batch_member *member);
static void kv_run_batch(struct batch *batch);
static struct batcher kv_batcher = {
    .run = kv_run_batch, .run_alone = kv_run_alone, .max_kv_count = KV_MAX_OPS};

static struct kv_call *kv_call_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct kv_call, admin);
}

static void kv_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct refusal refusal;
    batch_member_end(&kv_call_of(call)->member, BATCH_DONE);
    if (storage_failed(call->w, call->r, &call->pg, outcome))
        return;
    refusal_from_outcome(&refusal, "kv", outcome, call->pg.unsettled);
    refusal_answer(call->r, &refusal);
}

static struct kv_call *
kv_call_new(struct worker *w, struct request *r, const struct pg_statement *statement,
            void (*build)(struct pg_job *, struct pg_params *),
            int (*render)(struct admin_call *, const PGresult *, struct buf *))
{
    struct kv_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(&call->admin, w, r, statement, build);
    call->admin.render = render;
    call->admin.fail = kv_fail;
    return call;
}

static void kv_refuse_body(struct request *r, const char *text)
{
    struct refusal refusal;
    (void)refusal_set(&refusal, 400, "kv_bad_request", "kv_bad_body", "%s", text);
    refusal_answer(r, &refusal);
}

/* The three single-key routes and the listings take no query string. True when it was refused. */
static bool kv_refuse_query(struct request *r)
{
    struct slice target = request_head(r)->target;
    if (target.n == 0 || memchr(target.p, '?', target.n) == NULL)
        return false;
    struct refusal refusal;
    (void)refusal_set(&refusal, 400, "kv_bad_request", "kv_no_query_string", "%s",
                      "this route takes no query string");
    refusal_answer(r, &refusal);
    return true;
}

static void kv_call_build(struct pg_job *job, struct pg_params *params)
{
    kv_ops_bind(&kv_call_of(TABLE_OWNER(job, struct admin_call, pg.job))->ops, params);
}

static void kv_send_etag(struct admin_call *call, struct slice version)
{
    struct buf header = {0};
    buf_printf(&header, "ETag: \"%.*s\"\r\n", SLICE_ARGS(version));
    call->headers = arena_copy(request_arena(call->r), buf_slice(&header));
    buf_free(&header);
}

/* If-Match or If-None-Match does not hold. Version 0 = there is no such key. */
static int kv_render_failed_header(struct admin_call *call, struct slice version, struct buf *body)
{
    bool exists = !slice_is(version, "0");
    if (exists)
        kv_send_etag(call, version);
    buf_printf(body,
               "{\"error\":\"precondition_failed\",\"reason\":\"kv_precondition\","
               "\"detail\":\"the key %s%.*s\"}",
               exists ? "has version " : "does not exist", exists ? (int)version.n : 0, version.p);
    return 412;
}

/* The precondition that was lost, as kv_apply_v1 tells it. Returns the HTTP status. */
static int kv_render_lost(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct kv_lost lost = kv_lost_read(pg_get_bytes(r, 0, CALL_RESULT));
    if (slice_is(lost.reason, "\"header\""))
        return kv_render_failed_header(call, lost.version, body);
    BUF_PUT_LITERAL(body, "{\"ok\":false,\"reason\":\"kv_precondition\"");
    kv_lost_write(&lost, body);
    buf_putc(body, '}');
    return 200;
}

static void kv_render_result(const PGresult *r, int first, int index, struct buf *body)
{
    struct slice result = pg_get_bytes(r, first + index, CALL_RESULT);
    buf_printf(body, "{\"index\":%d,", index);
    buf_put(body, result.p + 1, result.n - 1);
}

struct kv_result {
    struct json_value op, found, applied, version;
};

static struct kv_result kv_result_read(const PGresult *r, int row)
{
    struct kv_result out;
    struct json_value result;
    const struct json_field fields[] = {{"op", &out.op},
                                        {"found", &out.found},
                                        {"applied", &out.applied},
                                        {"version", &out.version}};
    struct err err;
    if (!json_validate(pg_get_bytes(r, row, CALL_RESULT), &result, &err) ||
        !json_pick(result, fields, 4, &err))
        die("kv_call_v2 gave a result that cannot be read: %s", err.text);
    return out;
}

/* ETag of the key as it is now: found, or written. */
static void kv_set_etag(struct admin_call *call, const PGresult *r, int row)
{
    struct kv_result result = kv_result_read(r, row);
    if (result.found.type == JSON_TRUE ||
        (result.applied.type == JSON_TRUE && !slice_is(result.op.raw, "\"delete\"")))
        kv_send_etag(call, result.version.raw);
}

/* The call's results are the rows from `first` on. */
static void kv_render_results(struct kv_call *call, const PGresult *r, int first, struct buf *body)
{
    for (size_t i = 0; i < call->ops.deletion_count; i++) {
        const struct kv_deletion *d = &call->ops.deletions[i];
        kv_audit_result(d, pg_get_bytes(r, first + (int)d->index, CALL_RESULT));
    }
    if (call->single) {
        kv_set_etag(&call->admin, r, first);
        kv_render_result(r, first, 0, body);
        return;
    }
    BUF_PUT_LITERAL(body, "{\"results\":[");
    for (int i = 0; i < (int)call->ops.count; i++) {
        if (i > 0)
            buf_putc(body, ',');
        kv_render_result(r, first, i, body);
    }
    BUF_PUT_LITERAL(body, "]}");
}

static bool kv_is_lost(const PGresult *r)
{
    return PQntuples(r) > 0 && pg_is_null(r, 0, CALL_INDEX);
}

static int kv_call_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    batch_member_end(&kv_call_of(call)->member, BATCH_DONE);
    if (kv_is_lost(r))
        return kv_render_lost(call, r, body);
    kv_render_results(kv_call_of(call), r, 0, body);
    return 200;
}

static void kv_run_alone(struct batch_member *member)
{
    admin_call_start(&TABLE_OWNER(member, struct kv_call, member)->admin);
}

static void kv_merged_build(struct pg_job *job, struct pg_params *params)
{
    kv_ops_bind(&TABLE_OWNER(job, struct kv_merged, pg.job)->ops, params);
}

/* The member whose precondition was lost. */
static const struct batch_member *kv_culprit(const struct batch *batch, const PGresult *r)
{
    struct json_value lost, index;
    const struct json_field fields[] = {{"index", &index}};
    struct err err;
    int64_t at;
    bool named = json_validate(pg_get_bytes(r, 0, CALL_RESULT), &lost, &err) &&
                 json_pick(lost, fields, 1, &err) && json_int64(index, &at);
    return named ? batch_member_of_kv(batch, (size_t)at) : NULL;
}

static void kv_merged_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct kv_merged *merged = TABLE_OWNER(job, struct kv_merged, pg.job);
    struct batch *batch = merged->batch;
    bool done = outcome->status == PG_DONE;
    if (done ? kv_is_lost(outcome->result) : !merged->pg.unsettled) {
        batch_end(batch, BATCH_SPLIT, done ? kv_culprit(batch, outcome->result) : NULL);
        return;
    }
    for (size_t i = 0, row = 0; i < batch->count; i++) {
        struct kv_call *call = TABLE_OWNER(batch->members[i], struct kv_call, member);
        if (done) {
            struct buf body = {0};
            kv_render_results(call, outcome->result, (int)row, &body);
            row += call->ops.count;
            request_answer(call->admin.r, 200, NULL, call->admin.headers, &body);
        } else {
            call->admin.pg.unsettled = true;
            kv_fail(&call->admin, outcome);
        }
    }
    batch_end(batch, BATCH_DONE, NULL);
}

static void kv_run_batch(struct batch *batch)
{
    const struct kv_ops *parts[BATCH_MAX_MEMBERS];
    for (size_t i = 0; i < batch->count; i++)
        parts[i] = &TABLE_OWNER(batch->members[i], struct kv_call, member)->ops;
    struct kv_merged *merged = arena_alloc(&batch->arena, sizeof *merged);
    merged->batch = batch;
    merged->ops = kv_ops_merge(parts, batch->count, &batch->arena);
    batch_call_init(batch, &merged->pg);
    pg_call_run(&merged->pg, &call_statement, kv_merged_build, kv_merged_done);
}

/* Sends the operations of a JSON array. */
static void kv_call_start(struct worker *w, struct request *r, struct json_value array, bool single)
{
    struct refusal refusal;
    struct kv_call *call = kv_call_new(w, r, &call_statement, kv_call_build, kv_call_render);
    if (!kv_ops_parse(array, KV_MAX_OPS, request_arena(r), &call->ops, &refusal) ||
        !kv_condition_apply(r, single, &call->ops, &refusal)) {
        refusal_answer(r, &refusal);
        return;
    }
    if (!kv_grants_allow(r, &call->ops, &refusal.detail)) {
        request_answer_error(r, 403, "%s", refusal.detail.text);
        return;
    }
    if (!request_input_accept(r) || (call->ops.grows && storage_refuses_values(w, r, false)))
        return;
    kv_audit_open(&call->ops, r, &call->admin.pg);
    call->single = single;
    call->admin.pg.once = call->ops.writes;
    WORKER_COUNT(w, kv_operations, call->ops.count);
    call->member = (struct batch_member){.call = &call->admin.pg,
                                         .marks = call->ops.marks,
                                         .mark_count = call->ops.count,
                                         .bytes = request_body(r).n,
                                         .kv_count = call->ops.count};
    if (call->ops.writes && !call->ops.unmarked)
        batcher_add(&kv_batcher, w, &call->member);
    else
        admin_call_start(&call->admin);
}

void kv_handle_batch(const struct route_call *c)
{
    struct err err;
    struct json_value operations;
    if (json_field_array_body(request_body(c->r), "operations", &operations, &err))
        kv_call_start(c->w, c->r, operations, false);
    else
        kv_refuse_body(c->r, err.text);
}

/* The one operation of a single-key route, as the batch route would get it. */
static void kv_single_start(struct worker *w, struct request *r, const char *op, struct slice ns,
                            struct slice key, const struct json_field *fields, size_t count)
{
    struct buf text = {0};
    struct json_value array;
    struct err err;
    buf_printf(&text, "[{\"op\":\"%s\",\"ns\":", op);
    json_write_string(&text, ns);
    BUF_PUT_LITERAL(&text, ",\"key\":");
    json_write_string(&text, key);
    for (size_t i = 0; i < count; i++) {
        if (fields[i].out->type == JSON_ABSENT)
            continue;
        buf_printf(&text, ",\"%s\":", fields[i].name);
        buf_put_slice(&text, fields[i].out->raw);
    }
    BUF_PUT_LITERAL(&text, "}]");
    struct slice copy = arena_copy(request_arena(r), buf_slice(&text));
    buf_free(&text);
    if (!json_validate(copy, &array, &err))
        kv_refuse_body(r, err.text);
    else
        kv_call_start(w, r, array, true);
}

/* A key that is no UTF-8 or empty names nothing. True when the path was refused. */
static bool kv_refuse_path(struct request *r, struct slice ns, struct slice key)
{
    struct refusal refusal;
    struct err err;
    if (kv_refuse_query(r))
        return true;
    int status = ns.n == 0 ? 400 : name_check("ns", ns, &err);
    if (status != 0) {
        (void)refusal_set(&refusal, 400, "kv_bad_request", "kv_bad_namespace", "%s",
                          "ns must be 1 to 64 of A-Z a-z 0-9 . _ -");
    } else if ((status = name_check("key", key, &err)) != 0) {
        bool large = status == 413;
        (void)refusal_set(&refusal, status, large ? "payload_too_large" : "kv_bad_request",
                          large ? "kv_key_too_large" : "kv_bad_key", "%s", err.text);
    } else {
        return false;
    }
    refusal_answer(r, &refusal);
    return true;
}

void kv_handle_get(const struct route_call *c)
{
    struct slice ns = c->names[0];
    struct slice key = c->names[1];
    if (!kv_refuse_path(c->r, ns, key))
        kv_single_start(c->w, c->r, "get", ns, key, NULL, 0);
}

/* PUT and DELETE: the body holds what the path does not. */
static void kv_single_write(struct worker *w, struct request *r, const char *op, struct slice ns,
                            struct slice key, bool body_is_optional)
{
    struct json_value value, ttl, forever, expect, required, in_op, in_ns, in_namespace, in_key;
    const struct json_field fields[] = {
        {"value", &value},   {"ttlSeconds", &ttl},         {"forever", &forever},
        {"expect", &expect}, {"required", &required},      {"op", &in_op},
        {"ns", &in_ns},      {"namespace", &in_namespace}, {"key", &in_key}};
    enum { PASSED_ON = 5, FIELDS = sizeof fields / sizeof *fields };
    struct slice text = request_body(r);
    struct err err;
    if (kv_refuse_path(r, ns, key))
        return;
    bool ok = body_is_optional ? json_field_optional_body(text, fields, FIELDS, &err)
                               : json_field_body(text, fields, FIELDS, &err);
    if (!ok) {
        kv_refuse_body(r, err.text);
        return;
    }
    for (size_t i = PASSED_ON; i < FIELDS; i++) {
        if (fields[i].out->type != JSON_ABSENT) {
            struct refusal refusal;
            (void)refusal_set(&refusal, 400, "kv_bad_request", "kv_field_in_path",
                              "%s stands in the path, not in the body", fields[i].name);
            refusal_answer(r, &refusal);
            return;
        }
    }
    kv_single_start(w, r, op, ns, key, fields, PASSED_ON);
}

void kv_handle_put(const struct route_call *c)
{
    kv_single_write(c->w, c->r, "put", c->names[0], c->names[1], false);
}

void kv_handle_delete(const struct route_call *c)
{
    kv_single_write(c->w, c->r, "delete", c->names[0], c->names[1], true);
}

static void namespaces_build(struct pg_job *, struct pg_params *params)
{
    pg_param_int4(params, KV_MAX_NAMESPACES);
}

static int namespaces_render(struct admin_call *, const PGresult *r, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"namespaces\":[");
    for (int row = 0; row < PQntuples(r); row++) {
        if (row > 0)
            buf_putc(body, ',');
        BUF_PUT_LITERAL(body, "{\"namespace\":");
        json_write_string(body, pg_get_bytes(r, row, 0));
        BUF_PUT_LITERAL(body, ",\"keys\":");
        buf_put_int(body, pg_get_int8(r, row, 1));
        buf_putc(body, '}');
    }
    BUF_PUT_LITERAL(body, "]}");
    return 200;
}

void kv_handle_namespaces(const struct route_call *c)
{
    if (kv_refuse_query(c->r))
        return;
    struct kv_call *call =
        kv_call_new(c->w, c->r, &namespaces_statement, namespaces_build, namespaces_render);
    admin_call_start(&call->admin);
}

static void list_build(struct pg_job *job, struct pg_params *params)
{
    const struct kv_call *call = kv_call_of(TABLE_OWNER(job, struct admin_call, pg.job));
    for (int i = 0; i < 3; i++)
        pg_param_text(params, call->admin.text[i]);
    pg_param_int4(params, (int32_t)call->limit);
    pg_param_int8(params, KV_LIST_BYTES);
    pg_param_bool(params, call->keys_only);
    pg_param_bool(params, call->include_expired);
}

static int list_render(struct admin_call *, const PGresult *r, struct buf *body)
{
    bool truncated = pg_get_bool(r, 0, LIST_TRUNCATED);
    BUF_PUT_LITERAL(body, "{\"rows\":");
    buf_put_slice(body, pg_get_bytes(r, 0, LIST_ROWS));
    BUF_PUT_LITERAL(body, ",\"truncated\":");
    json_write_bool(body, truncated);
    BUF_PUT_LITERAL(body, ",\"nextAfter\":");
    if (truncated)
        json_write_string(body, pg_get_bytes(r, 0, LIST_LAST_KEY));
    else
        BUF_PUT_LITERAL(body, "null");
    BUF_PUT_LITERAL(body, ",\"bytes\":");
    buf_put_int(body, pg_get_int8(r, 0, LIST_BYTES));
    buf_putc(body, '}');
    return 200;
}

static bool list_parse(struct kv_call *call, struct err *err)
{
    struct json_value ns, prefix, after, limit, keys_only, expired;
    const struct json_field fields[] = {{"namespace", &ns},       {"prefix", &prefix},
                                        {"after", &after},        {"limit", &limit},
                                        {"keysOnly", &keys_only}, {"includeExpired", &expired}};
    struct arena *arena = request_arena(call->admin.r);
    call->admin.text[0] = call->admin.text[1] = call->admin.text[2] = SLICE_LITERAL("");
    if (!json_field_body(request_body(call->admin.r), JSON_FIELDS(fields), err) ||
        !json_field_text(ns, "namespace", arena, &call->admin.text[0], err) ||
        !json_field_text(prefix, "prefix", arena, &call->admin.text[1], err) ||
        !json_field_text(after, "after", arena, &call->admin.text[2], err) ||
        !json_field_bool(keys_only, "keysOnly", &call->keys_only, err) ||
        !json_field_bool(expired, "includeExpired", &call->include_expired, err))
        return false;
    call->limit = 100;
    if (!json_field_int(limit, "limit", &call->limit, err))
        return false;
    call->limit = input_clamp("limit", call->limit, 1, 1000);
    return true;
}

static bool list_namespace_is_valid(struct slice ns)
{
    if (ns.n < 1 || ns.n > 64)
        return false;
    for (size_t i = 0; i < ns.n; i++) {
        char c = ns.p[i];
        if (!((c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
              c == '.' || c == '_' || c == '-'))
            return false;
    }
    return true;
}

void kv_handle_list(const struct route_call *c)
{
    struct request *r = c->r;
    struct err err;
    if (kv_refuse_query(r))
        return;
    struct kv_call *call = kv_call_new(c->w, r, &list_statement, list_build, list_render);
    if (!list_parse(call, &err)) {
        kv_refuse_body(r, err.text);
    } else if (!list_namespace_is_valid(call->admin.text[0])) {
        struct refusal refusal;
        (void)refusal_set(&refusal, 400, "kv_bad_request", "kv_bad_namespace", "%s",
                          "namespace must be 1 to 64 of A-Z a-z 0-9 . _ -");
        refusal_answer(r, &refusal);
    } else {
        admin_call_start(&call->admin);
    }
}
