/* Pausing and resuming a group. SQL stores the pause, and the claims obey it. */
#include "worker/control/group_pause.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/call/report.h"
#include "worker/wait/wake.h"

PG_STATEMENT(pause_statement, "group_pause",
             "select queen.group_pause_v1($1, $2, $3 <> 0, $4 <> 0),"
             " exists (select from queen.queues q where q.name = $2 and q.paused)",
             PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);

enum { PAUSE_CHANGED, PAUSE_QUEUE_PAUSED };

enum { GROUP, QUEUE };    /* places in call.text */
enum { PAUSED, DRY_RUN }; /* in call.number */

static int pause_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    const struct slice none = {0};
    if (pg_is_null(r, 0, PAUSE_CHANGED)) {
        BUF_PUT_LITERAL(body, "{\"error\":\"Queue not found\"}");
        return 404;
    }
    bool paused = call->number[PAUSED] != 0, dry_run = call->number[DRY_RUN] != 0;
    /* An unsettled try may have made the change. */
    bool changed = pg_get_bool(r, 0, PAUSE_CHANGED) || (call->pg.unsettled && !dry_run);
    if (!dry_run)
        audit_done(call->audit, changed);
    if (!paused && !dry_run)
        wake_send(call->w, table_hash(call->text[QUEUE], none), 0,
                  table_hash(call->text[GROUP], none));
    BUF_PUT_LITERAL(body, "{\"success\":true,\"queue\":");
    json_write_string(body, scope_plain_name(call->text[QUEUE]));
    BUF_PUT_LITERAL(body, ",\"consumerGroup\":");
    json_write_string(body, call->text[GROUP]);
    BUF_PUT_LITERAL(body, ",\"paused\":");
    json_write_bool(body, paused);
    BUF_PUT_LITERAL(body, ",\"changed\":");
    json_write_bool(body, changed);
    if (!paused && pg_get_bool(r, 0, PAUSE_QUEUE_PAUSED))
        BUF_PUT_LITERAL(body, ",\"queuePaused\":true");
    if (dry_run)
        BUF_PUT_LITERAL(body, ",\"dryRun\":true");
    buf_putc(body, '}');
    return 200;
}

static void pause_start(const struct route_call *c, bool paused)
{
    struct err err;
    struct json_value dry;
    const struct json_field fields[] = {{"dryRun", &dry}};
    bool dry_run = false;
    if (!json_field_optional_body(request_body(c->r), JSON_FIELDS(fields), &err) ||
        !change_guard_read_dry_run(dry, &dry_run, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    struct report *report = report_new(c->w, c->r, &pause_statement);
    struct admin_call *call = &report->call;
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]) ||
        !report_name(report, QUEUE, "queue", c->names[1]))
        return;
    call->number[PAUSED] = paused;
    call->number[DRY_RUN] = dry_run;
    call->render = pause_render;
    if (!dry_run)
        call->audit = AUDIT_BEGIN(call, paused ? "group.pause" : "group.resume",
                                  {"queue", call->text[QUEUE]}, {"group", call->text[GROUP]});
    report_start(report);
}

void group_handle_pause(const struct route_call *c)
{
    pause_start(c, true);
}

void group_handle_resume(const struct route_call *c)
{
    pause_start(c, false);
}
