/* What needs attention, the timers of all queues, and a queue's running leases. */
#include "worker/status/dashboard.h"

#include "worker/call/report.h"

enum { DEFAULT_LIMIT = 100, MAX_LIMIT = 1000 };

PG_STATEMENT(attention_statement, "attention", "select queen.attention_v1($1, $2, $3 <> 0)",
             PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(timers_statement, "timers_of_queues",
             "select queen.timers_list_v1($1, $2, $3, $4, $5, $6 <> 0)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT, PG_INT4, PG_INT4);

PG_STATEMENT(leases_statement, "leases_list", "select queen.leases_list_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

void dashboard_handle_attention(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &attention_statement);
    report_flag(report, "byCause", false, 2);
    if (report_page(report, DEFAULT_LIMIT, MAX_LIMIT, 0))
        report_start(report);
}

void dashboard_handle_timers(const struct route_call *c)
{
    static const char *const names[] = {"queue", "timerKey", "afterQueue", "afterKey"};
    struct report *report = report_new(c->w, c->r, &timers_statement);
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
