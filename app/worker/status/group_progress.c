/* Reads the parameters of a group's two reports. SQL writes the answers. */
#include "worker/status/group_progress.h"

#include "wire/input.h"
#include "wire/uri.h"
#include "worker/call/report.h"

enum {
    PAGE_DEFAULT_ROWS = 100,
    PAGE_MAX_ROWS = 1000,
    HISTORY_DEFAULT_MINUTES = 60,
    HISTORY_MAX_MINUTES = 24 * 60, /* group_history_purge_v1 keeps a day */
};

PG_STATEMENT(progress_statement, "group_progress",
             "select queen.group_progress_v1($1, $2, $3, $4, $5, $6, $7)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);

PG_STATEMENT(history_statement, "group_lag_history",
             "select queen.group_lag_history_v1($1, $2, $3)", PG_TEXT, PG_TEXT, PG_INT4);

/* Places in call.text. */
enum { GROUP, QUEUE, PARTITION, SEARCH, SORT };

/* NULL: refused and answered. */
static struct report *progress_report(const struct route_call *c,
                                      const struct pg_statement *statement)
{
    struct report *report = report_new(c->w, c->r, statement);
    report->not_found = "Consumer group not found in this queue";
    if (!report_name(report, GROUP, "consumerGroup", c->names[0]) ||
        !report_queue(report, QUEUE, c->names[1]))
        return NULL;
    return report;
}

void group_progress_handle(const struct route_call *c)
{
    static const char *const filters[] = {"partition", "search", "sort"};
    struct report *report = progress_report(c, &progress_statement);
    if (report == NULL || !report_query(report, filters, 3, PARTITION))
        return;
    struct slice *sort = &report->call.text[SORT];
    if (sort->n == 0)
        *sort = SLICE_LITERAL("lag");
    if (!slice_is(*sort, "lag") && !slice_is(*sort, "time") && !slice_is(*sort, "name")) {
        request_answer_error(c->r, 400, "sort must be lag, time or name");
        return;
    }
    if (report_page(report, PAGE_DEFAULT_ROWS, PAGE_MAX_ROWS, 0))
        report_start(report);
}

void group_progress_handle_lag(const struct route_call *c)
{
    struct report *report = progress_report(c, &history_statement);
    if (report == NULL)
        return;
    struct err err;
    struct slice path, query;
    int64_t minutes = HISTORY_DEFAULT_MINUTES;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!uri_param_int(query, "minutes", &minutes, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    report->call.number[0] = input_range("minutes", minutes, 1, HISTORY_MAX_MINUTES);
    report_start(report);
}
