/* GET /api/v1/export. One statement reads everything, so the file shows a single moment. */
#include "worker/queue_file/queue_file.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/schedules/schedule_definition.h"

PG_STATEMENT(export_statement, "queues_export",
             "select " SCHEDULE_COLUMNS ", queue_name, options::text, groups::text"
             " from (select *, (schedule).*"
             " from queen.queues_export_v1(nullif(array[$1], array['']))) as e",
             PG_TEXT);
enum { EXPORT_QUEUE = SCHEDULE_NOW + 1, EXPORT_OPTIONS, EXPORT_GROUPS };

/* Writes the queue of *row with the schedules in the following rows, and moves behind them. */
static bool export_write_queue(const struct admin_call *call, const PGresult *r, int *row,
                               struct buf *body, struct err *err)
{
    struct slice queue = scope_plain_name(pg_get_bytes(r, *row, EXPORT_QUEUE));
    json_write_string(body, queue);
    BUF_PUT_LITERAL(body, ":{\"options\":");
    json_write_compact(body, pg_get_bytes(r, *row, EXPORT_OPTIONS));
    if (!pg_is_null(r, *row, EXPORT_GROUPS)) {
        BUF_PUT_LITERAL(body, ",\"groups\":");
        json_write_compact(body, pg_get_bytes(r, *row, EXPORT_GROUPS));
    }
    BUF_PUT_LITERAL(body, ",\"schedules\":{");
    for (int first = ++*row; *row < PQntuples(r) && pg_is_null(r, *row, EXPORT_OPTIONS); ++*row) {
        struct schedule_definition def;
        struct slice key = pg_get_bytes(r, *row, SCHEDULE_KEY);
        if (!schedule_definition_load(&def, call, r, *row, err))
            return err_prefix(err, "queue \"%.*s\": schedule \"%.*s\"", INPUT_QUOTE(queue),
                              INPUT_QUOTE(key));
        if (*row > first)
            buf_putc(body, ',');
        json_write_string(body, key);
        buf_putc(body, ':');
        schedule_definition_write(&def, body);
    }
    BUF_PUT_LITERAL(body, "}}");
    return true;
}

static int export_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct err err;
    BUF_PUT_LITERAL(body, "{\"queues\":{");
    for (int row = 0; row < PQntuples(r);) {
        if (row > 0)
            buf_putc(body, ',');
        /* A file with a missing payload would destroy the schedule when it is applied. */
        if (!export_write_queue(call, r, &row, body, &err)) {
            request_answer_error(call->r, 503, "%s", err.text);
            return 0;
        }
    }
    BUF_PUT_LITERAL(body, "}}");
    return 200;
}

void queue_file_handle_export(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &export_statement);
    report->call.render = export_render;
    if (report_query_name(report, "queue", 0))
        report_start(report);
}
