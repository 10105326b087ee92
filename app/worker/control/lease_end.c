/* Ends a lease on an admin's request. SQL lets it expire; this file wakes the group's polls. */
#include "worker/control/lease_end.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/call/cursor_move.h"
#include "worker/call/report.h"
#include "worker/wait/wake.h"

/* The ids are checked last, under the cursor's lock. A refusal rolls the change back. */
PG_STATEMENT(end_statement, "lease_end",
             "select ended, redelivered, outcome, certain, serving,"
             " queen.change_ids_check_v1($5, $1, serving, $3)"
             " from queen.queue_serving_v1($2, $1) as serving"
             " cross join queen.lease_end_v1($1, serving, $3, $4 <> 0, $5)"
             " left join queen.lease_exhausts_v1($1, serving, $3, $5) on ended",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_TEXT);
enum { END_ENDED, END_REDELIVERED, END_OUTCOME, END_CERTAIN, END_SERVING };

enum { GROUP, QUEUE, PARTITION, IDS }; /* places in call.text */
enum { DRY_RUN };                      /* in call.number */

static void exhausted_write(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct slice outcome = pg_get_bytes(r, 0, END_OUTCOME);
    bool certain = pg_get_bool(r, 0, END_CERTAIN);
    buf_printf(body, ",\"exhausted\":{\"outcome\":\"%.*s\",\"certain\":%s}", SLICE_ARGS(outcome),
               certain ? "true" : "false");
    request_warn(call->r, "this is the last delivery that maxDeliveries allows: the next pop %s%s",
                 slice_is(outcome, "dropped") ? "drops the message"
                                              : "makes the message a dead letter",
                 certain ? "" : ", unless that pop asks for more than one message");
}

static int lease_end_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    const struct slice none = {0};
    if (pg_is_null(r, 0, END_ENDED)) {
        BUF_PUT_LITERAL(body, "{\"success\":false,"
                              "\"error\":\"Queue, partition or consumer group not found\"}");
        return 404;
    }
    bool ended = pg_get_bool(r, 0, END_ENDED), dry_run = call->number[DRY_RUN] != 0;
    int64_t redelivered = pg_get_int8(r, 0, END_REDELIVERED);
    if (ended && !dry_run) {
        audit_done(call->audit, redelivered);
        /* For any partition: maxConcurrency may have held the polls of others. */
        wake_send(call->w, table_hash(pg_get_bytes(r, 0, END_SERVING), none), 0,
                  table_hash(call->text[GROUP], none));
    }
    buf_printf(body, "{\"success\":true,%s\"ended\":", dry_run ? "\"dryRun\":true," : "");
    json_write_bool(body, ended);
    cursor_move_write(body, 0, redelivered);
    if (!pg_is_null(r, 0, END_OUTCOME))
        exhausted_write(call, r, body);
    buf_putc(body, '}');
    return 200;
}

void lease_handle_end(const struct route_call *c)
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
    struct report *report = report_new(c->w, c->r, &end_statement);
    struct admin_call *call = &report->call;
    call->number[DRY_RUN] = dry_run;
    call->text[IDS] = change_ids_json(change_guard_ids(), request_arena(c->r));
    call->render = lease_end_render;
    call->pg.once = !dry_run; /* a retry could end the next consumer's lease */
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]) ||
        !report_name(report, QUEUE, "queue", c->names[1]) ||
        !report_name(report, PARTITION, "partition", c->names[2]))
        return;
    if (!dry_run)
        call->audit =
            AUDIT_BEGIN(call, "lease.end", {"queue", call->text[QUEUE]},
                        {"group", call->text[GROUP]}, {"partition", call->text[PARTITION]});
    report_start(report);
}
