/* Queues: POST /api/v1/configure and DELETE /api/v1/resources/queues/:queue (contract 2, section
 * 1). SQL validates and merges the options. */
#include "worker/control/queue_admin.h"

#include "worker/access/task_guard.h"
#include "worker/call/admin.h"

#include "fcgi/request_input.h"
#include "shm/board.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/gate.h"
#include "worker/call/confirm.h"
#include "worker/control/option_names.h"
#include "worker/control/option_size.h"
#include "worker/control/reader_options.h"
#include "worker/core/payload.h"
#include "worker/wait/wake.h"

PG_STATEMENT(configure_statement, "configure",
             "select " CONFIGURE_COLUMNS " from queen.guarded_configure_v1($1, $2::jsonb, $3, $4)",
             PG_TEXT, PG_TEXT, PG_BOOL, PG_BOOL);
PG_STATEMENT(try_statement, "configure_try",
             "select answer::text, warnings::text"
             " from queen.configure_try_v1($1, null, $2::jsonb, $3, $4)",
             PG_TEXT, PG_TEXT, PG_BOOL, PG_BOOL);
enum {
    CONFIGURE_ANSWER,
    CONFIGURE_WARNINGS,
    CONFIGURE_CHANGE_COUNT,
    CONFIGURE_CHANGES,
    CONFIGURE_WEAKENED,
    CONFIGURE_PAUSED,
    CONFIGURE_PENDING,
};

static void configure_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[0]);
    pg_param_text(params, call->text[1]);
    pg_param_bool(params, caller_may(scope_caller(call->r), ACCESS_ADMIN));
    pg_param_bool(params, request_is_strict(call->r));
}

static void configure_warn(struct request *r, struct slice warnings)
{
    struct json_value list, warning;
    if (!json_validate(warnings, &list, NULL))
        return;
    for (struct json_iter it = json_iterate(list); json_next(&it, &warning);) {
        struct slice text = json_prose(warning, request_arena(r));
        request_warn(r, "%.*s", SLICE_ARGS(text));
    }
}

/* A call that changes nothing leaves its record open. That is logged only if an earlier try may
 * have made the changes. */
static void configure_audit(struct admin_call *call, const PGresult *r)
{
    int32_t count = pg_get_int4(r, 0, CONFIGURE_CHANGE_COUNT);
    if (count == 0)
        return;
    audit_field(call->audit, "changes", pg_get_bytes(r, 0, CONFIGURE_CHANGES));
    audit_field(call->audit, "weakened", pg_get_bytes(r, 0, CONFIGURE_WEAKENED));
    audit_field(call->audit, "paused", pg_get_bytes(r, 0, CONFIGURE_PAUSED));
    audit_done(call->audit, count);
}

struct slice configure_report(struct admin_call *call, const PGresult *r, struct buf *body)
{
    /* The next pop sees the new options (contract 2, section 1). */
    wake_send(call->w, table_hash(call->text[0], (struct slice){0}), 0, 0);
    if (pg_get_int4(r, 0, CONFIGURE_CHANGE_COUNT) > 0)
        wake_readers(call->w);
    configure_audit(call, r);
    configure_warn(call->r, pg_get_bytes(r, 0, CONFIGURE_WARNINGS));
    buf_put_slice(body, pg_get_bytes(r, 0, CONFIGURE_ANSWER));
    return pg_get_bytes(r, 0, CONFIGURE_PENDING);
}

int configure_render_dry_run(struct admin_call *call, const PGresult *r, struct buf *body)
{
    configure_warn(call->r, pg_get_bytes(r, 0, CONFIGURE_WARNINGS));
    buf_put_slice(body, pg_get_bytes(r, 0, CONFIGURE_ANSWER));
    return 200;
}

static int configure_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    return confirm_changes(call, configure_report(call, r, body), body);
}

/* For a mode that SQL would not find in the object. Of two equal keys, jsonb keeps the last. */
static struct slice with_mode_create(struct request *r, struct slice object)
{
    struct buf json = {0};
    buf_put_slice(&json, (struct slice){object.p, object.n - 1});
    BUF_PUT_LITERAL(&json, ",\"mode\":\"create\"}");
    return payload_keep(request_arena(r), &json);
}

bool configure_screen(struct json_value body, struct json_value options,
                      const struct json_field *fields, size_t count, struct err *err)
{
    /* The client libraries can send override only among the options. */
    option_names_check(options, &(struct json_field){"override", NULL}, 1);
    return json_field_pick(body, fields, count, err) && json_field_screen(options, err);
}

struct slice configure_body(struct request *r, const struct json_field *fields, size_t count)
{
    struct buf exact = {0};
    for (size_t i = 0; i < count; i++) {
        buf_printf(&exact, "%c\"%s\":", i == 0 ? '{' : ',', fields[i].name);
        buf_put_slice(&exact,
                      json_present(*fields[i].out) ? fields[i].out->raw : SLICE_LITERAL("null"));
    }
    buf_putc(&exact, '}');
    return payload_keep(request_arena(r), &exact);
}

/* Reads the queue's name, and the JSON that SQL takes the options from. A fault without a code is
 * one of the body's form. */
static bool configure_read(struct request *r, struct slice *name, struct slice *json,
                           bool *is_dry_run, struct reader_fault *fault)
{
    struct err *err = &fault->text;
    struct json_value body, queue, options, mode, override, namespace, task, expect, dry_run;
    const struct json_field fields[] = {{"queue", &queue},         {"options", &options},
                                        {"mode", &mode},           {"override", &override},
                                        {"namespace", &namespace}, {"task", &task},
                                        {"expect", &expect},       {"dryRun", &dry_run}};
    if (!json_field_document(request_body(r), &body, err) ||
        !json_field_peek(body, JSON_FIELDS(fields), err) ||
        !change_guard_read_dry_run(dry_run, is_dry_run, err))
        return false;
    if (queue.type != JSON_STRING)
        return err_set(err, "queue is required and must be a string");
    if (!json_field_string(queue, "queue", request_arena(r), name, err))
        return false;
    if (json_present(options) && json_field_as_object(options).type != JSON_OBJECT)
        return err_set(err, "options must be an object such as {\"leaseTime\":60}, found %s",
                       json_type_name(options.type));
    if (options.type != JSON_OBJECT && json_present(expect))
        return err_set(err, "expect needs an options object");
    if (options.type != JSON_OBJECT) { /* the options are at the top level */
        option_names_check(body, JSON_FIELDS(fields));
        bool valid = json_field_screen(body, err) && reader_options_check(r, &body, fault);
        *json = slice_is(mode.raw, "\"create\"") ? with_mode_create(r, body.raw) : body.raw;
        return valid;
    }
    if (!configure_screen(body, options, JSON_FIELDS(fields), err) ||
        !reader_options_check(r, &options, fault))
        return false;
    *json = configure_body(r, JSON_FIELDS(fields));
    return true;
}

static bool configure_pauses(struct request *r)
{
    struct json_value body, options, paused;
    const struct json_field fields[] = {{"options", &options}, {"paused", &paused}};
    return json_field_document(request_body(r), &body, NULL) &&
           json_field_peek(body, JSON_FIELDS(fields), NULL) &&
           (options.type != JSON_OBJECT || json_field_peek(options, JSON_FIELDS(fields), NULL)) &&
           paused.type == JSON_TRUE;
}

static void configure_start(struct admin_call *call)
{
    call->audit = AUDIT_WATCH(call, "queue.configure", {"queue", call->text[0]});
    admin_call_start(call);
}

void configure_handle(const struct route_call *c)
{
    struct request *r = c->r;
    struct err err;
    struct slice name, body;
    /* It would pause every group and partition. */
    const struct change_rule of_pause = {TARGET_PARTITIONS, .has_dry_run = true,
                                         .field = FIELD_MODE};
    if (!option_size_admit(r) || (configure_pauses(r) && !change_guard_admit(c, of_pause)))
        return;
    struct reader_fault fault = {0};
    bool dry_run = false;
    if (!configure_read(r, &name, &body, &dry_run, &fault)) {
        if (fault.code != NULL)
            admin_answer_coded(r, 400, fault.code, fault.text.text);
        else
            request_answer_error(r, 400, "bad body: %s", fault.text.text);
        return;
    }
    /* The empty name is legal here only (contract 1, section 1.5). */
    int status = scope_queue_or_empty(scope_of(r), &name, &err);
    if (status != 0) {
        request_answer_error(r, status, "bad body: %s", err.text);
        return;
    }
    struct admin_call *call =
        admin_call_new(c->w, r, dry_run ? &try_statement : &configure_statement, configure_build);
    call->text[0] = name;
    call->text[1] = body;
    call->render = dry_run ? configure_render_dry_run : configure_render;
    task_guard_await(call, name, dry_run ? admin_call_start : configure_start);
}

PG_STATEMENT(delete_statement, "queue_delete",
             "select existed, messages, timers, "
             "coalesce(queen.queue_changes_pending_v1(array[$1])::text, '')"
             " from queen.queue_delete_v2($1, $2, $3, $4, p_force => $5)",
             PG_TEXT, PG_BYTEA, PG_BYTEA, PG_BYTEA, PG_BOOL);
enum { DELETE_FORCE }; /* in the call's numbers */
enum { DELETE_EXISTED, DELETE_MESSAGES, DELETE_TIMERS, DELETE_PENDING };

static void delete_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[0]);
    pg_param_bytea(params, call->text[1]);
    pg_param_bytea(params, request_head(call->r)->address);
    pg_param_bytea(params, request_head(call->r)->id);
    pg_param_bool(params, call->number[DELETE_FORCE] != 0);
}

static void delete_audit(struct audit *audit, const PGresult *r)
{
    audit_number(audit, "timers", pg_get_int8(r, 0, DELETE_TIMERS));
    if (pg_is_null(r, 0, DELETE_MESSAGES))
        audit_continued(audit);
    else
        audit_done(audit, pg_get_int8(r, 0, DELETE_MESSAGES));
}

static int delete_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    /* After an unsettled try the queue is gone either way, and this call has deleted it. */
    bool existed = pg_get_bool(r, 0, DELETE_EXISTED) || call->pg.unsettled;
    if (existed)
        delete_audit(call->audit, r);
    /* Parked pops are not woken: they would make it again at once. */
    board_count_deletion(call->w->shm);
    board_doubt(call->w->shm,
                (struct board_key){.queue = table_hash(call->text[0], (struct slice){0})});
    BUF_PUT_LITERAL(body, "{\"deleted\":");
    json_write_bool(body, existed);
    BUF_PUT_LITERAL(body, ",\"queue\":");
    json_write_string(body, scope_plain_name(call->text[0]));
    BUF_PUT_LITERAL(body, ",\"existed\":");
    json_write_bool(body, existed);
    if (!existed)
        BUF_PUT_LITERAL(body, ",\"message\":\"Queue not found, nothing was deleted\"");
    buf_putc(body, '}');
    return confirm_changes(call, pg_get_bytes(r, 0, DELETE_PENDING), body);
}

struct admin_call *queue_delete_call(struct worker *w, struct request *r, struct slice queue)
{
    /* It may take long: others, the health check for instance, must not wait for it. */
    struct admin_call *call = admin_call_new(w, r, &delete_statement, delete_build);
    call->text[0] = queue;
    call->text[1] = scope_subject(r);
    call->render = delete_render;
    call->audit = AUDIT_BEGIN(call, "queue.delete", {"queue", queue});
    return call;
}

void queue_handle_delete(const struct route_call *c)
{
    struct slice queue = c->names[0];
    struct err err;
    int status = scope_queue_or_empty(scope_of(c->r), &queue, &err);
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return;
    }
    bool force = false;
    if (!uri_param_bool(input_current()->query, "force", &force, &err))
        input_refuse("%s", err.text);
    struct admin_call *call = queue_delete_call(c->w, c->r, queue);
    call->number[DELETE_FORCE] = force;
    admin_call_start(call);
}
