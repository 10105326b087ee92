/* POST /api/v1/dlq/replay: one step of replaying the dead letters that a filter selects.
 * The step is read, packed into one segment per partition and committed as a whole. If another
 * request removed one of its dead letters in between, it is read again. */
#include "worker/messages/dlq.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/append/push_item.h"
#include "worker/wait/wake.h"

enum { BULK_DEFAULT_LIMIT = 500, BULK_MAX_LIMIT = 1000 };

PG_STATEMENT(
    plan_statement, "dlq_replay_plan",
    "select " DLQ_LETTER_SQL ", partition_id, replayable, unreadable, upto, groups, stranded,"
    " queen.dlq_is_held_v1(l.id, p_for_group => $10), queen.dlq_keeps_id_v1(l.id), expired"
    " from queen.dlq_replay_plan_v2(" DLQ_FILTER_SQL ", $8, " DLQ_CAUSE_SQL
    ", p_start_at => $9, p_each => $10) as l" DLQ_TARGET_SQL("$10 and l.payload is not null"),
    DLQ_FILTER_TYPES, PG_INT4, PG_UUID, PG_BOOL);

enum {
    PLAN_PARTITION = LETTER_COLUMNS,
    PLAN_REPLAYABLE,
    PLAN_UNREADABLE,
    PLAN_UPTO,
    PLAN_GROUPS,
    PLAN_STRANDED,
    PLAN_HELD,
    PLAN_KEEPS_ID,
    PLAN_EXPIRED
};

PG_STATEMENT(step_statement, "dlq_replay_step",
             "select queen.dlq_step_v1($1, $2, p_partition_ids => $3, p_ids => $4,"
             " p_message_ids => $5, p_txns => $6, p_retries => $7)",
             PG_COMPOSITE, PG_BYTEA_ARRAY, PG_UUID_ARRAY, PG_UUID_ARRAY, PG_UUID_ARRAY,
             PG_BYTEA_ARRAY, PG_INT4);

/* How a copy is delivered. A step lists its copies in this order. */
enum copy_kind {
    COPY_RETRIED,  /* only to the group of its dead letter, at the old offset */
    COPY_APPENDED, /* to every group; only these share segments */
    COPY_HELD,     /* to every group, when its flow allows */
    COPY_KINDS
};

struct bulk {
    struct admin_call admin; /* text[] holds the filters */
    int64_t limit;
    bool dry_run;
    bool only_failed_group;
    bool keep_id;
    struct uuid start_at; /* all zeros: at the first dead letter */
    /* The current plan, in the request's arena. */
    int64_t replayable, unreadable, expired, upto_us;
    int64_t stranded; /* dlq_is_stranded_v1 */
    bool has_next;
    struct uuid next;
    struct slice groups; /* a JSON array */
    struct uuid *ids;    /* of the dead letters; the first copy_count of them are pushed */
    struct store_message *copies;
    struct store_segment *segments;
    struct uuid *partition_ids; /* of the segments */
    size_t letter_count, copy_count, segment_count;
    size_t retry_count; /* copies of the kind COPY_RETRIED */
};

static int plan_render(struct admin_call *admin, const PGresult *r, struct buf *body);

static int bulk_answer(const struct bulk *bulk, struct buf *body)
{
    audit_done(bulk->admin.audit, (int64_t)bulk->letter_count);
    if (bulk->stranded > 0)
        request_warn(bulk->admin.r,
                     "dead letters that stay, because their group does not read the "
                     "queue: %lld; start its consumer, and replay them again",
                     (long long)bulk->stranded);
    BUF_PUT_LITERAL(body, "{\"success\":true,\"dryRun\":");
    json_write_bool(body, bulk->dry_run);
    buf_printf(body, ",\"replayed\":%zu,\"remaining\":%lld,\"unreadable\":%lld,\"to\":",
               bulk->letter_count, (long long)bulk->replayable - (long long)bulk->letter_count,
               (long long)bulk->unreadable);
    json_write_time(body, bulk->upto_us);
    if (bulk->expired > 0)
        buf_printf(body, ",\"expired\":%lld", (long long)bulk->expired);
    if (bulk->stranded > 0)
        buf_printf(body, ",\"withoutGroup\":%lld", (long long)bulk->stranded);
    if (bulk->has_next) {
        BUF_PUT_LITERAL(body, ",\"next\":");
        json_write_uuid(body, &bulk->next);
    }
    buf_printf(body, ",\"copies\":%zu,\"groups\":", bulk->copy_count);
    buf_put_slice(body, bulk->groups);
    if (bulk->only_failed_group) {
        BUF_PUT_LITERAL(body, ",\"note\":\"Only the group of a dead letter receives its message "
                              "again.\"}");
        return 200;
    }
    BUF_PUT_LITERAL(body, ",\"note\":\"Every consumer group of the queue receives a replayed "
                          "message again, including groups that already completed it. "
                          "One copy replaces the dead letters of all these groups. "
                          "A job with a receipt keeps its id, and returns only to the group in "
                          "which it died.\"}");
    return 200;
}

static void plan_build(struct pg_job *job, struct pg_params *params)
{
    const struct bulk *bulk = TABLE_OWNER(job, struct bulk, admin.pg.job);
    dlq_bind_filters(&bulk->admin, params);
    pg_param_int4(params, bulk->dry_run ? 0 : (int32_t)bulk->limit);
    pg_param_uuid(params, &bulk->start_at);
    pg_param_bool(params, bulk->only_failed_group);
}

static void step_build(struct pg_job *job, struct pg_params *params)
{
    const struct bulk *bulk = TABLE_OWNER(job, struct bulk, admin.pg.job);
    store_bind_segments(push_store(bulk->admin.w), bulk->segments, bulk->segment_count,
                        STORE_FRAMES_ONLY, params);
    PG_ARRAY(params, PG_UUID, bulk->segment_count, &bulk->partition_ids[i]);
    PG_ARRAY(params, PG_UUID, bulk->letter_count, &bulk->ids[i]);
    PG_ARRAY(params, PG_UUID, bulk->copy_count, &bulk->copies[i].id);
    PG_ARRAY(params, PG_BYTEA, bulk->copy_count, bulk->copies[i].transaction_id);
    pg_param_int4(params, (int32_t)bulk->retry_count);
}

static int step_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    const struct bulk *bulk = TABLE_OWNER(admin, struct bulk, admin);
    if (!pg_get_bool(r, 0, 0)) {
        admin->pg.once = false;
        admin_call_next(admin, &plan_statement, plan_build, plan_render);
        return 0;
    }
    WORKER_COUNT(admin->w, push_messages, bulk->copy_count - bulk->retry_count);
    wake_send(admin->w, table_hash(admin->text[DLQ_FILTER_QUEUE], (struct slice){0}), 0, 0);
    return bulk_answer(bulk, body);
}

static enum copy_kind bulk_copy_kind(const struct bulk *bulk, const PGresult *r, int row)
{
    if (bulk->only_failed_group || pg_get_bool(r, row, PLAN_KEEPS_ID))
        return COPY_RETRIED;
    return pg_get_bool(r, row, PLAN_HELD) ? COPY_HELD : COPY_APPENDED;
}

static void bulk_add_copy(struct bulk *bulk, const PGresult *r, int row, enum copy_kind kind)
{
    struct admin_call *admin = &bulk->admin;
    struct arena *arena = request_arena(admin->r);
    bulk->ids[bulk->copy_count] = pg_get_uuid(r, row, LETTER_ID);
    struct store_message *copy = &bulk->copies[bulk->copy_count++];
    *copy = dlq_replay_message(admin->w, arena, admin->text[DLQ_FILTER_QUEUE], r, row);
    if (kind == COPY_RETRIED)
        bulk->retry_count++;
    if (bulk->keep_id || pg_get_bool(r, row, PLAN_KEEPS_ID))
        dlq_replay_keep_id(copy, arena, r, row);
    struct uuid partition_id = pg_get_uuid(r, row, PLAN_PARTITION);
    size_t n = bulk->segment_count;
    bool joins_segment = kind == COPY_APPENDED && n > bulk->retry_count &&
                         uuid_equal(&partition_id, &bulk->partition_ids[n - 1]);
    if (!joins_segment) {
        bulk->partition_ids[n] = partition_id;
        bulk->segments[bulk->segment_count++].list = copy;
    }
    bulk->segments[bulk->segment_count - 1].count++;
}

/* The plan lists the dead letters that are pushed first, grouped by partition. */
static void bulk_gather(struct bulk *bulk, const PGresult *r)
{
    struct admin_call *admin = &bulk->admin;
    struct arena *arena = request_arena(admin->r);
    bulk->ids = arena_zarray(arena, bulk->letter_count, sizeof *bulk->ids);
    bulk->copies = arena_zarray(arena, bulk->letter_count, sizeof *bulk->copies);
    bulk->segments = arena_zarray(arena, bulk->letter_count, sizeof *bulk->segments);
    bulk->partition_ids = arena_zarray(arena, bulk->letter_count, sizeof *bulk->partition_ids);
    for (int row = 1; row < PQntuples(r); row++)
        if (pg_is_null(r, row, LETTER_PAYLOAD))
            bulk->ids[row - 1] = pg_get_uuid(r, row, LETTER_ID);
    for (enum copy_kind kind = 0; kind < COPY_KINDS; kind++)
        for (int row = 1; row < PQntuples(r); row++)
            if (!pg_is_null(r, row, LETTER_PAYLOAD) && bulk_copy_kind(bulk, r, row) == kind)
                bulk_add_copy(bulk, r, row, kind);
}

static int plan_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct bulk *bulk = TABLE_OWNER(admin, struct bulk, admin);
    if (PQntuples(r) == 0) {
        BUF_PUT_LITERAL(body, "{\"error\":\"Queue not found\"}");
        return 404;
    }
    bulk->replayable = pg_get_int8(r, 0, PLAN_REPLAYABLE);
    bulk->unreadable = pg_get_int8(r, 0, PLAN_UNREADABLE);
    bulk->expired = pg_get_int8(r, 0, PLAN_EXPIRED);
    bulk->stranded = pg_get_int8(r, 0, PLAN_STRANDED);
    bulk->upto_us = pg_get_time_us(r, 0, PLAN_UPTO);
    bulk->has_next = !pg_is_null(r, 0, LETTER_ID);
    if (bulk->has_next)
        bulk->next = pg_get_uuid(r, 0, LETTER_ID);
    bulk->groups = arena_copy(request_arena(admin->r), pg_get_bytes(r, 0, PLAN_GROUPS));
    bulk->letter_count = (size_t)PQntuples(r) - 1;
    bulk->copy_count = bulk->segment_count = bulk->retry_count = 0;
    if (bulk->letter_count == 0)
        return bulk_answer(bulk, body);
    bulk_gather(bulk, r);
    for (size_t i = 0; i < bulk->copy_count; i++)
        if (key_guard_refuses(admin->w, admin->r, admin->text[DLQ_FILTER_QUEUE],
                              bulk->copies[i].payload))
            return 0;
    admin->pg.once = true; /* retrying a committed step would go on to the next, beyond the limit */
    admin_call_next(admin, &step_statement, step_build, step_render);
    return 0;
}

/* A misspelled filter or dryRun would replay more than was asked for, so it is an error. */
static bool bulk_fields_known(struct json_value body, const struct json_field *fields, size_t count,
                              struct arena *arena, struct err *err)
{
    struct json_iter it = json_iterate(body);
    struct json_value key, value;
    while (json_next_member(&it, &key, &value)) {
        struct slice name = json_prose(key, arena);
        size_t i = 0;
        while (i < count && !slice_is(name, fields[i].name))
            i++;
        if (i == count)
            return err_set(err, "unknown field %.*s", (int)key.raw.n, key.raw.p);
    }
    return true;
}

/* Returns the HTTP status of a refusal, or 0. */
static int bulk_read_filter(struct admin_call *admin, size_t filter, struct json_value value,
                            struct err *err)
{
    struct arena *arena = request_arena(admin->r);
    const char *name = dlq_filters[filter];
    struct slice *out = &admin->text[filter];
    *out = SLICE_LITERAL("");
    if (filter == DLQ_FILTER_FROM || filter == DLQ_FILTER_TO)
        return json_field_time(value, name, arena, out, err) ? 0 : 400;
    if (!json_field_text(value, name, arena, out, err))
        return 400;
    if (out->n == 0 && filter == DLQ_FILTER_QUEUE) {
        (void)err_set(err, "queue is required");
        return 400;
    }
    return out->n == 0 ? 0 : scope_field(scope_of(admin->r), name, out, err);
}

/* Returns the HTTP status of a refusal, or 0. */
static int bulk_read(struct bulk *bulk, struct err *err)
{
    struct request *r = bulk->admin.r;
    struct slice path, query;
    struct json_value body, limit, dry_run, start_at, only, keep, filters[DLQ_FILTERS];
    struct json_field fields[DLQ_FILTERS + 5] = {[DLQ_FILTERS] = {"limit", &limit},
                                                 {"dryRun", &dry_run},
                                                 {"startAt", &start_at},
                                                 {"onlyFailedGroup", &only},
                                                 {"keepId", &keep}};
    for (size_t i = 0; i < DLQ_FILTERS; i++)
        fields[i] = (struct json_field){dlq_filters[i], &filters[i]};
    uri_split(request_head(r)->target, &path, &query);
    if (query.n > 0) {
        (void)err_set(err, "the filters and dryRun of a replay go in the body, not in the query");
        return 400;
    }
    bulk->limit = BULK_DEFAULT_LIMIT;
    bulk->only_failed_group = true;
    input_current()->date_is_start = true;
    if (!json_field_document(request_body(r), &body, err) ||
        !json_field_peek(body, JSON_FIELDS(fields), err) ||
        !bulk_fields_known(body, JSON_FIELDS(fields), request_arena(r), err) ||
        !json_field_int(limit, "limit", &bulk->limit, err) ||
        !dlq_replay_read_target(only, keep, &bulk->only_failed_group, &bulk->keep_id, err) ||
        !json_field_bool(dry_run, "dryRun", &bulk->dry_run, err)) {
        (void)err_prefix(err, "bad body");
        return 400;
    }
    if (!json_present(keep))
        bulk->keep_id = bulk->only_failed_group;
    if (json_present(start_at) &&
        !uuid_read(json_prose(start_at, request_arena(r)), &bulk->start_at)) {
        (void)err_set(err, "bad body: startAt must be the id that a step returned as next");
        return 400;
    }
    bulk->limit = input_cap("limit", bulk->limit, 1, BULK_MAX_LIMIT);
    int status = 0;
    for (size_t i = 0; i < DLQ_FILTERS && status == 0; i++)
        status = bulk_read_filter(&bulk->admin, i, filters[i], err);
    return status;
}

void dlq_handle_bulk_replay(const struct route_call *c)
{
    struct bulk *bulk = arena_zarray(request_arena(c->r), 1, sizeof *bulk);
    struct err err;
    admin_call_init(&bulk->admin, c->w, c->r, &plan_statement, plan_build);
    bulk->admin.render = plan_render;
    int status = bulk_read(bulk, &err);
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return;
    }
    if (!bulk->dry_run) {
        if (storage_refuses(c->w, c->r) || dlq_replay_paused(c->w, c->r))
            return;
        dlq_audit_filters(&bulk->admin, "dlq.replay");
    }
    key_guard_await(&bulk->admin, admin_call_start);
}
