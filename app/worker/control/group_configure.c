/* A group's own options. SQL validates and merges them, by the rules for those of a queue. */
#include "worker/control/group_configure.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/gate.h"
#include "worker/call/confirm.h"
#include "worker/call/report.h"
#include "worker/control/option_size.h"
#include "worker/control/queue_admin.h"

PG_STATEMENT(configure_statement, "group_configure",
             "select " CONFIGURE_COLUMNS
             " from queen.group_configure_v1($1, $2, $3::jsonb, $4 <> 0, $5 <> 0)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);
PG_STATEMENT(try_statement, "group_configure_try",
             "select answer::text, warnings::text"
             " from queen.configure_try_v1($1, $2, $3::jsonb, $4 <> 0, $5 <> 0)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);

enum { QUEUE, GROUP, BODY };  /* places in call.text */
enum { IS_ADMIN, IS_STRICT }; /* in call.number */

static int configure_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    /* Creating the queue would hide a misspelled name, while the group runs without its options. */
    if (pg_is_null(r, 0, 0)) {
        BUF_PUT_LITERAL(body, "{\"error\":\"Queue not found; create it with POST "
                              "/api/v1/configure, then configure its groups\"}");
        return 404;
    }
    if (call->pg.job.statement == &try_statement)
        return configure_render_dry_run(call, r, body);
    return confirm_changes(call, configure_report(call, r, body), body);
}

static bool configure_read(struct request *r, struct slice *json, bool *is_dry_run, struct err *err)
{
    struct json_value body, options, mode, override, expect, dry_run;
    const struct json_field fields[] = {{"options", &options},
                                        {"mode", &mode},
                                        {"override", &override},
                                        {"expect", &expect},
                                        {"dryRun", &dry_run}};
    if (!json_field_document(request_body(r), &body, err) ||
        !json_field_peek(body, JSON_FIELDS(fields), err) ||
        !change_guard_read_dry_run(dry_run, is_dry_run, err))
        return false;
    if (json_field_as_object(options).type != JSON_OBJECT)
        return err_set(err, "options is required, and must be an object such as "
                            "{\"retryLimit\":10}");
    if (!configure_screen(body, json_field_as_object(options), JSON_FIELDS(fields), err))
        return false;
    options = json_field_as_object(options);
    *json = configure_body(r, JSON_FIELDS(fields));
    return true;
}

void group_handle_configure(const struct route_call *c)
{
    struct err err;
    struct slice body;
    bool dry_run = false;
    if (!option_size_admit(c->r))
        return;
    if (!configure_read(c->r, &body, &dry_run, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    struct report *report = report_new(c->w, c->r, dry_run ? &try_statement : &configure_statement);
    struct admin_call *call = &report->call;
    call->text[BODY] = body;
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]) ||
        !report_name(report, QUEUE, "queue", c->names[1]))
        return;
    call->number[IS_ADMIN] = caller_may(scope_caller(c->r), ACCESS_ADMIN);
    call->number[IS_STRICT] = request_is_strict(c->r);
    call->render = configure_render;
    if (!dry_run)
        call->audit = AUDIT_WATCH(call, "group.configure", {"queue", call->text[QUEUE]},
                                  {"group", call->text[GROUP]});
    report_start(report);
}
