/* What needs attention, the timers of all queues, and a queue's running leases. */
#include "worker/status/dashboard.h"

#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/jobs/job_row.h"

enum { DEFAULT_LIMIT = 100, MAX_LIMIT = 1000 };

PG_STATEMENT(attention_statement, "attention", "select queen.attention_v1($1, $2, $3 <> 0)",
             PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(timers_statement, "timers_of_queues",
             "select entry, blob, frame from queen.timers_list_v1($1, $2, $3, $4, $5, $6 <> 0)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);
enum { TIMER_ENTRY, TIMER_BLOB, TIMER_FRAME };

PG_STATEMENT(leases_statement, "leases_list", "select queen.leases_list_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

void dashboard_handle_attention(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &attention_statement);
    report_flag(report, "byCause", false, 2);
    if (report_page(report, DEFAULT_LIMIT, MAX_LIMIT, 0))
        report_start(report);
}

static void timers_write_retry_id(struct admin_call *call, const PGresult *r, int row,
                                  struct segment_iter *segment, struct buf *body)
{
    struct frame frame;
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    if (!pg_is_null(r, row, TIMER_BLOB) &&
        job_row_find_frame(call->w, pg_get_bytes(r, row, TIMER_BLOB),
                           pg_get_int4(r, row, TIMER_FRAME),
                           (struct observed_segment){.queue = call->text[0]}, segment, &frame))
        json_write_string(body, frame.transaction_id);
    else
        BUF_PUT_LITERAL(body, "null");
}

static int timers_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct segment_iter segment = {0};
    int64_t limit = call->number[0];
    BUF_PUT_LITERAL(body, "{\"timers\":[");
    for (int row = 0; row < PQntuples(r) && row < limit; row++) {
        struct slice entry = pg_get_bytes(r, row, TIMER_ENTRY);
        if (row > 0)
            buf_putc(body, ',');
        buf_put(body, entry.p, entry.n - 1);
        if (!pg_is_null(r, row, TIMER_FRAME))
            timers_write_retry_id(call, r, row, &segment, body);
        buf_putc(body, '}');
    }
    BUF_PUT_LITERAL(body, "],\"more\":");
    json_write_bool(body, PQntuples(r) > limit);
    buf_putc(body, '}');
    return 200;
}

void dashboard_handle_timers(const struct route_call *c)
{
    static const char *const names[] = {"queue", "timerKey", "afterQueue", "afterKey"};
    struct report *report = report_new(c->w, c->r, &timers_statement);
    report->call.render = timers_render;
    report_flag(report, "retries", true, 1);
    if (report_limit(report, DEFAULT_LIMIT, MAX_LIMIT, 0) &&
        report_query(report, names, sizeof names / sizeof *names, 0))
        report_start(report);
}

void dashboard_handle_leases(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &leases_statement);
    report->not_found = "Queue not found";
    if (report_queue(report, 0, c->names[0]) && report_page(report, DEFAULT_LIMIT, MAX_LIMIT, 0))
        report_start(report);
}
