/* The input of the job routes, and their errors about queues and groups. */
#include "worker/jobs/job_call.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/delete_guard.h"
#include "worker/timers/timer_ops.h"
#include "worker/wait/wake.h"

enum { JOB_ERROR_BYTES = 8192 };

PG_STATEMENT(queue_statement, "job_queue",
             "select id, consumer_group, obstacle, groups, named, spread"
             " from queen.job_queue_v1($1, $2)",
             PG_TEXT, PG_TEXT);
enum { QUEUE_ID, QUEUE_GROUP, QUEUE_OBSTACLE, QUEUE_GROUPS, QUEUE_NAMED, QUEUE_SPREAD };

struct job_screen {
    struct input_screen screen;
    struct route_call call;
};

static bool input_may_ignore(const struct input_screen *screen, struct slice name,
                             struct slice value, struct err *err)
{
    static const struct delete_rule one = {.path_fields = {"queue", "transactionId"}};
    static const struct delete_rule all = {.path_fields = {"queue"}};
    const struct route_call *c = &TABLE_OWNER(screen, struct job_screen, screen)->call;
    return delete_guard_ignores(c, c->names[1].n > 0 ? &one : &all, name, value) ||
           err_set(err, "%.*s is not supported here, so nothing was changed", INPUT_QUOTE(name));
}

static bool input_check_change(const struct route_call *c, const struct json_field *fields,
                               size_t count, struct err *err)
{
    struct input *input = input_current();
    struct slice name, value;
    struct job_screen *strict = arena_alloc(input->arena, sizeof *strict);
    *strict = (struct job_screen){{input_may_ignore}, *c};
    input->screen = &strict->screen;
    if (!json_field_optional_body(request_body(c->r), fields, count, err))
        return err_prefix(err, "bad body");
    for (const char *p = input->query.p;
         input->query.n > 0 && uri_pair(&p, input->query.p + input->query.n, &name, &value);) {
        size_t i = 0;
        while (i < count && !slice_is(name, fields[i].name))
            i++;
        if (!uri_decode(value, true, input->arena, &value))
            return err_set(err, "%.*s has a bad percent escape", INPUT_QUOTE(name));
        if (i == count && name.n > 0 && !input_may_ignore(input->screen, name, value, err))
            return false;
        if (i < count && json_present(*fields[i].out) &&
            !slice_equal(value, json_prose(*fields[i].out, input->arena)))
            return err_set(err, "%s differs between the query and the body", fields[i].name);
    }
    return true;
}

bool job_call_init(struct job_call *call, const struct route_call *c,
                   const struct json_field *fields, size_t count)
{
    struct err err;
    struct json_value group;
    struct json_field *all = arena_alloc(request_arena(c->r), (count + 1) * sizeof *all);
    all[0] = (struct json_field){"consumerGroup", &group};
    for (size_t i = 0; i < count; i++)
        all[i + 1] = fields[i];
    for (size_t i = 0; i <= count; i++)
        *all[i].out = (struct json_value){0};
    admin_call_init(&call->admin, c->w, c->r, NULL, NULL);
    call->queue = c->names[0];
    call->cause = SLICE_LITERAL("");
    int status = scope_queue(scope_of(c->r), "queue", &call->queue, &err);
    if (status == 0 && slice_is(request_head(c->r)->method, "POST") &&
        !input_check_change(c, all, count + 1, &err))
        status = 400;
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return false;
    }
    call->outbox.queue = call->queue;
    call->outbox.transaction_id = c->names[1];
    return job_call_read_text(call, all[0], &call->asked_group);
}

bool job_call_read_text(struct job_call *call, struct json_field field, struct slice *out)
{
    struct err err;
    struct input *input = input_current();
    int status = 400;
    *out = SLICE_LITERAL("");
    if (uri_param_text(input->query, field.name, input->arena, out, &err) &&
        json_field_text(*field.out, field.name, input->arena, out, &err))
        status = out->n == 0 ? 0 : name_check(field.name, *out, &err);
    if (status != 0)
        request_answer_error(call->admin.r, status, "%s", err.text);
    return status == 0;
}

bool job_call_read_int(struct job_call *call, struct json_field field, int64_t *out)
{
    struct err err;
    if (uri_param_int(input_current()->query, field.name, out, &err) &&
        json_field_int(*field.out, field.name, out, &err))
        return true;
    request_answer_error(call->admin.r, 400, "%s", err.text);
    return false;
}

bool job_call_read_bool(struct job_call *call, struct json_field field, bool *out)
{
    struct err err;
    if (uri_param_bool(input_current()->query, field.name, out, &err) &&
        json_field_bool(*field.out, field.name, out, &err))
        return true;
    request_answer_error(call->admin.r, 400, "%s", err.text);
    return false;
}

void job_call_write_error(struct buf *body, const char *code, const char *fmt, ...)
{
    char text[JOB_ERROR_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    BUF_PUT_LITERAL(body, "{\"error\":");
    json_write_string(body, slice_of(text));
    buf_printf(body, ",\"code\":\"%s\"", code);
}

static void groups_write(const struct job_call *call, struct buf *body)
{
    BUF_PUT_LITERAL(body, ",\"consumerGroups\":");
    buf_put_slice(body, call->groups);
    buf_putc(body, '}');
}

int job_call_refuse_ambiguous(const struct job_call *call, struct buf *body)
{
    job_call_write_error(body, "group_required",
                         "consumerGroup is required, because the queue has several: %.*s",
                         (int)call->named.n, call->named.p);
    groups_write(call, body);
    return 400;
}

int job_call_answer_pending(struct job_call *call, struct buf *body)
{
    if (call->pending != NULL) {
        call->pending(call);
        return 0;
    }
    job_call_write_error(body, "job_in_outbox",
                         "a job of queen.push is still in the outbox; try again");
    buf_putc(body, '}');
    call->admin.headers = SLICE_LITERAL("Retry-After: 1\r\n");
    return 503;
}

static int queue_refuse(struct slice obstacle, int spread, struct buf *body)
{
    if (slice_is(obstacle, "spread"))
        job_call_write_error(body, "not_a_job_queue",
                             "the queue spreads its messages over %d ordered partitions. Configure "
                             "it with profile=jobs and spread=null; what it stores now is still "
                             "delivered",
                             spread);
    else
        job_call_write_error(body, "not_a_job_queue",
                             "the queue is not a job queue. Configure it with profile=jobs, or "
                             "with leaseScope=message");
    buf_putc(body, '}');
    return 409;
}

static int queue_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_call *call = TABLE_OWNER(admin, struct job_call, admin);
    struct arena *arena = request_arena(admin->r);
    if (PQntuples(r) == 0) {
        if (!call->outbox.drained)
            return job_call_answer_pending(call, body);
        BUF_PUT_LITERAL(body, "{\"error\":\"Queue not found\",\"code\":\"no_such_queue\"}");
        return 404;
    }
    struct slice obstacle = pg_get_bytes_or_empty(r, 0, QUEUE_OBSTACLE);
    call->queue_id = pg_get_uuid(r, 0, QUEUE_ID);
    call->group = arena_copy(arena, pg_get_bytes_or_empty(r, 0, QUEUE_GROUP));
    call->groups = arena_copy(arena, pg_get_bytes(r, 0, QUEUE_GROUPS));
    call->named = arena_copy(arena, pg_get_bytes(r, 0, QUEUE_NAMED));
    call->ambiguous = slice_is(obstacle, "several_groups");
    if (obstacle.n == 0 || call->ambiguous)
        return call->resolved(call, body);
    if (!slice_is(obstacle, "unknown_group"))
        return queue_refuse(obstacle, (int)pg_get_int4(r, 0, QUEUE_SPREAD), body);
    job_call_write_error(body, "no_such_group",
                         "the consumerGroup \"%.*s\" does not read the queue%s%.*s",
                         SLICE_ARGS(call->group), call->named.n > 0 ? ", which has: " : "",
                         (int)call->named.n, call->named.p);
    groups_write(call, body);
    return 404;
}

static void queue_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_call *call = TABLE_OWNER(job, struct job_call, admin.pg.job);
    pg_param_text(params, call->queue);
    pg_param_text(params, call->asked_group);
}

static void queue_start(struct admin_call *admin)
{
    const struct job_call *call = TABLE_OWNER(admin, struct job_call, admin);
    if (!call->outbox.drained && call->pending == NULL)
        request_warn(admin->r, OUTBOX_WAIT_WARNING);
    admin_call_next(admin, &queue_statement, queue_build, queue_render);
}

void job_call_resolve(struct admin_call *admin)
{
    outbox_wait_run(&TABLE_OWNER(admin, struct job_call, admin)->outbox, admin, queue_start);
}

void job_call_bind(const struct job_call *call, struct pg_params *params)
{
    pg_param_uuid(params, &call->queue_id);
    if (call->group.n == 0)
        pg_param_null(params);
    else
        pg_param_text(params, call->group);
}

void job_call_write_names(const struct job_call *call, struct buf *body)
{
    BUF_PUT_LITERAL(body, "\"queue\":");
    json_write_string(body, scope_plain_name(call->queue));
    BUF_PUT_LITERAL(body, ",\"consumerGroup\":");
    if (call->group.n == 0)
        BUF_PUT_LITERAL(body, "null");
    else
        json_write_string(body, call->group);
}

void job_call_wake(const struct job_call *call, bool timers, int64_t fired)
{
    struct worker *w = call->admin.w;
    if (timers) {
        WORKER_COUNT(w, timers_fired, (uint64_t)fired);
        timer_tell_keeper(w, clock_mono_ms());
    }
    wake_send(w, table_hash(call->queue, (struct slice){0}), 0, 0);
}
