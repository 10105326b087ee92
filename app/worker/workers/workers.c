/* GET /api/v1/workers, and POST /api/v1/workers/:id, the heartbeat. */
#include "worker/workers/workers.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "worker/call/report.h"
#include "worker/pop/wait/pop_stop.h"

enum {
    LIST_DEFAULT_LIMIT = 100,
    LIST_MAX_LIMIT = 1000,
    BEAT_MAX_QUEUES = 1000,
    BEAT_MAX_LEASES = 2000,
    WORD_MAX_BYTES = 64,
    HOST_MAX_BYTES = 255,
};

PG_STATEMENT(list_statement, "workers_list", "select queen.workers_list_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(beat_statement, "worker_beat",
             "select queen.worker_beat_v2($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12),"
             " queen.definitions_due_v1($1)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_TEXT_ARRAY,
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT, PG_BOOL_ARRAY);

struct beat {
    struct admin_call call;
    struct arena *arena;
    struct slice id, kind, host, state, subject;
    int64_t pid, concurrency, running;
    struct slice *queues, *groups, *leases;
    bool *stuck; /* for each queue: the worker can start none of its jobs */
    size_t queue_count, lease_count;
};

bool workers_check_id(struct slice id, struct err *err)
{
    return name_check_printable("id", id, WORD_MAX_BYTES, err);
}

void workers_handle_list(const struct route_call *c)
{
    static const char *const names[] = {"queue"};
    struct report *report = report_new(c->w, c->r, &list_statement);
    if (report_page(report, LIST_DEFAULT_LIMIT, LIST_MAX_LIMIT, 0) &&
        report_query(report, names, 1, 0))
        report_start(report);
}

static void beat_build(struct pg_job *job, struct pg_params *params)
{
    const struct beat *b = TABLE_OWNER(job, struct beat, call.pg.job);
    pg_param_text(params, b->id);
    pg_param_text(params, b->kind);
    pg_param_text(params, b->host);
    pg_param_text(params, b->state);
    pg_param_int4(params, (int32_t)b->pid);
    pg_param_int4(params, (int32_t)b->concurrency);
    pg_param_int4(params, (int32_t)b->running);
    PG_ARRAY(params, PG_TEXT, b->queue_count, b->queues[i]);
    PG_ARRAY(params, PG_TEXT, b->queue_count, b->groups[i]);
    PG_ARRAY(params, PG_TEXT, b->lease_count, b->leases[i]);
    pg_param_text(params, b->subject);
    PG_ARRAY(params, PG_BOOL, b->queue_count, b->stuck[i]);
}

static int beat_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (!pg_get_bool(r, 0, 0))
        request_warn(call->r, "the worker is not listed, because the tenant's workers, with their "
                              "queues and leases, have reached 32 MiB");
    BUF_PUT_LITERAL(body, "{\"success\":true,\"endsPolls\":true");
    if (!pg_is_null(r, 0, 1)) {
        BUF_PUT_LITERAL(body, ",\"define\":");
        buf_put_slice(body, pg_get_bytes(r, 0, 1));
    }
    buf_putc(body, '}');
    return 200;
}

static bool beat_read_name(struct beat *b, struct json_value value, const char *field,
                           size_t max_bytes, struct slice *out, struct err *err)
{
    return json_field_text(value, field, b->arena, out, err) &&
           name_check_printable(field, *out, max_bytes, err);
}

static bool beat_read_state(struct beat *b, struct json_value state, struct err *err)
{
    b->state = SLICE_LITERAL("working");
    return json_field_text(state, "state", b->arena, &b->state, err) &&
           (slice_is(b->state, "working") || slice_is(b->state, "stopping") ||
            slice_is(b->state, "stopped") ||
            err_set(err, "state must be working, stopping or stopped"));
}

static bool beat_read_leases(struct beat *b, struct json_value list, struct err *err)
{
    if (!json_present(list))
        return true;
    if (!json_field_list(list, "leases", BEAT_MAX_LEASES, &b->lease_count, err))
        return false;
    struct slice *next = b->leases = arena_zarray(b->arena, b->lease_count, sizeof *b->leases);
    struct json_value lease;
    for (struct json_iter it = json_iterate(list); json_next(&it, &lease);)
        if (!beat_read_name(b, lease, "an element of leases", WORD_MAX_BYTES, next++, err))
            return false;
    return true;
}

/* This and the next return 0, or the status of the refusal. */
static int beat_read_queues(struct beat *b, struct json_value list, struct err *err)
{
    struct json_value queue, group, stuck;
    const struct json_field fields[] = {
        {"queue", &queue}, {"consumerGroup", &group}, {"stuck", &stuck}};
    if (!json_field_list(list, "queues", BEAT_MAX_QUEUES, &b->queue_count, err) ||
        !(b->queue_count > 0 || err_set(err, "queues must name at least one queue")))
        return 400;
    b->queues = arena_zarray(b->arena, b->queue_count, sizeof *b->queues);
    b->groups = arena_zarray(b->arena, b->queue_count, sizeof *b->groups);
    b->stuck = arena_zarray(b->arena, b->queue_count, sizeof *b->stuck);
    struct json_iter it = json_iterate(list);
    int status = 0;
    for (size_t i = 0; i < b->queue_count && status == 0; i++) {
        struct json_value entry;
        bool is_object = json_next(&it, &entry) && entry.type == JSON_OBJECT;
        if (!(is_object || err_set(err, "queues[%zu] must be an object", i)) ||
            !json_field_pick(entry, JSON_FIELDS(fields), err) ||
            !json_field_text(queue, "queue", b->arena, &b->queues[i], err) ||
            !json_field_text(group, "consumerGroup", b->arena, &b->groups[i], err) ||
            !json_field_bool(stuck, "stuck", &b->stuck[i], err))
            return 400;
        if (b->groups[i].n == 0)
            b->groups[i] = SLICE_LITERAL(QUEUE_MODE_GROUP);
        struct grant_need need = {
            .op = GRANT_CONSUME, .partition = grant_all(), .group = grant_name(b->groups[i])};
        status = scope_queue_for(scope_of(b->call.r), need, &b->queues[i], err);
        if (status == 0)
            status = name_check("consumerGroup", b->groups[i], err);
    }
    return status;
}

static int beat_read(struct beat *b, struct err *err)
{
    struct json_value kind, host, state, pid, concurrency, running, queues, leases;
    const struct json_field fields[] = {{"kind", &kind},     {"host", &host},
                                        {"state", &state},   {"pid", &pid},
                                        {"queues", &queues}, {"concurrency", &concurrency},
                                        {"leases", &leases}, {"running", &running}};
    bool valid = workers_check_id(b->id, err) &&
                 json_field_body(request_body(b->call.r), JSON_FIELDS(fields), err) &&
                 beat_read_name(b, kind, "kind", WORD_MAX_BYTES, &b->kind, err) &&
                 beat_read_name(b, host, "host", HOST_MAX_BYTES, &b->host, err) &&
                 json_field_range(pid, "pid", 0, INT32_MAX, &b->pid, err) &&
                 json_field_range(concurrency, "concurrency", 1, INT32_MAX, &b->concurrency, err) &&
                 json_field_range(running, "running", 0, INT32_MAX, &b->running, err) &&
                 beat_read_state(b, state, err) && beat_read_leases(b, leases, err);
    if (valid && !json_present(running))
        b->running = (int64_t)b->lease_count;
    return valid ? beat_read_queues(b, queues, err) : 400;
}

void workers_handle_heartbeat(const struct route_call *c)
{
    struct err err;
    struct beat *b = arena_zarray(request_arena(c->r), 1, sizeof *b);
    *b = (struct beat){.arena = request_arena(c->r), .id = c->names[0], .concurrency = 1};
    admin_call_init(&b->call, c->w, c->r, &beat_statement, beat_build);
    b->subject = scope_caller(c->r)->producer_json;
    b->call.render = beat_render;
    int status = beat_read(b, &err);
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return;
    }
    if (!request_input_accept(c->r))
        return;
    if (!slice_is(b->state, "working"))
        pop_stop_announce(c->w, c->r, b->id);
    admin_call_start(&b->call);
}
