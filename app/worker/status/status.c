/* Status pages and time series (contract 2, section 8). SQL answers; this reads parameters. */
#include "worker/status/status.h"

#include "wire/input.h"
#include "wire/json_tree.h"
#include "wire/uri.h"
#include "worker/access/tenancy.h"
#include "worker/call/report.h"
#include "worker/control/maintenance.h"

enum { STATUS_QUEUES_DEFAULT_LIMIT = 100 };

PG_STATEMENT(overall_statement, "status", "select queen.status_v1($1, $2, $3, $4, $5)", PG_TEXT,
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT);

PG_STATEMENT(queues_statement, "status_queues", "select queen.status_queues_v1($1, $2, $3, $4, $5)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);

PG_STATEMENT(queue_statement, "status_queue", "select queen.status_queue_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(analytics_statement, "status_analytics",
             "select queen.status_analytics_v1($1, $2, $3, $4, $5, $6)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT, PG_TEXT, PG_TEXT);

PG_STATEMENT(refresh_statement, "stats_refresh", "select queen.stats_refresh_v1()");

PG_STATEMENT(system_statement, "analytics_system",
             "select queen.analytics_system_v1($1, $2, $3, $4)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT);

PG_STATEMENT(workers_statement, "analytics_workers",
             "select queen.analytics_workers_v1($1, $2, $3, $4)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT);

PG_STATEMENT(postgres_statement, "analytics_postgres", "select queen.analytics_postgres_v1()");

PG_STATEMENT(queue_lag_statement, "analytics_queue_lag",
             "select queen.analytics_queue_lag_v1($1, $2, $3, $4, $5)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(queue_ops_statement, "analytics_queue_ops",
             "select queen.analytics_queue_ops_v1($1, $2, $3, $4, $5)", PG_TEXT, PG_TEXT, PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(parked_statement, "analytics_parked",
             "select queen.analytics_parked_v1($1, $2, $3, $4, $5, $6 <> 0)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(retention_statement, "analytics_retention",
             "select queen.analytics_retention_v1($1, $2, $3)", PG_TEXT, PG_TEXT, PG_TEXT);

/* A report whose texts are these query parameters. */
#define STATUS_REPORT(w, r, statement, ...)                                                        \
    status_report(w, r, statement, (const char *const[]){__VA_ARGS__},                             \
                  sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

static void status_report(struct worker *w, struct request *r, const struct pg_statement *statement,
                          const char *const *names, size_t count)
{
    struct report *report = report_new(w, r, statement);
    if (report_query(report, names, count, 0))
        report_start(report);
}

/* The same with limit and offset. */
#define STATUS_PAGE(w, r, statement, dflt, ...)                                                    \
    status_page(w, r, statement, dflt, (const char *const[]){__VA_ARGS__},                         \
                sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

static void status_page(struct worker *w, struct request *r, const struct pg_statement *statement,
                        int64_t dflt, const char *const *names, size_t count)
{
    struct report *report = report_new(w, r, statement);
    if (report_query(report, names, count, 0) && report_page(report, dflt, REPORT_ROWS, 0))
        report_start(report);
}

void status_handle_overall(const struct route_call *c)
{
    STATUS_REPORT(c->w, c->r, &overall_statement, "from", "to", "queue", "namespace", "task");
}

void status_handle_queues(const struct route_call *c)
{
    STATUS_PAGE(c->w, c->r, &queues_statement, STATUS_QUEUES_DEFAULT_LIMIT, "queue", "namespace",
                "task");
}

void status_handle_queue(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &queue_statement);
    report->not_found = "Queue not found";
    if (!report_queue(report, 0, c->names[0]) || !report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        return;
    struct slice path, query;
    struct err err;
    bool with_partitions = true;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!uri_param_bool(query, "includePartitions", &with_partitions, &err))
        input_refuse("%s", err.text);
    else if (!with_partitions)
        report->call.number[0] = 0; /* the limit */
    report_start(report);
}

void status_handle_analytics(const struct route_call *c)
{
    STATUS_REPORT(c->w, c->r, &analytics_statement, "from", "to", "interval", "queue", "namespace",
                  "task");
}

void status_handle_buffers(const struct route_call *c)
{
    struct maintenance_buffers buffers;
    struct json_object *answer = json_tree_new();
    maintenance_buffers(c->w, &buffers);
    json_tree_add_count(answer, "pending", buffers.pending);
    json_tree_add_count(answer, "failed", buffers.failed_files);
    json_tree_add_bool(answer, "dbHealthy", pg_lane_connected(c->w->admin_lane));
    json_tree_add_int(answer, "worker", 0);
    request_answer_json(c->r, 200, answer);
}

void status_handle_refresh(const struct route_call *c)
{
    report_start(report_new(c->w, c->r, &refresh_statement));
}

void analytics_handle_system(const struct route_call *c)
{
    STATUS_REPORT(c->w, c->r, &system_statement, "from", "to", "hostname", "workerId");
}

void analytics_handle_workers(const struct route_call *c)
{
    STATUS_REPORT(c->w, c->r, &workers_statement, "from", "to", "hostname", "workerId");
}

void analytics_handle_postgres(const struct route_call *c)
{
    report_start(report_new(c->w, c->r, &postgres_statement));
}

void analytics_handle_queue_lag(const struct route_call *c)
{
    STATUS_PAGE(c->w, c->r, &queue_lag_statement, REPORT_ROWS, "from", "to", "queue");
}

void analytics_handle_queue_ops(const struct route_call *c)
{
    STATUS_PAGE(c->w, c->r, &queue_ops_statement, REPORT_ROWS, "from", "to", "queue");
}

void analytics_handle_parked(const struct route_call *c)
{
    static const char *const filters[] = {"from", "to", "queue"};
    struct report *report = report_new(c->w, c->r, &parked_statement);
    report->call.number[2] = tenancy_sees_hosts(c);
    if (report_query(report, filters, 3, 0) && report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        report_start(report);
}

void analytics_handle_retention(const struct route_call *c)
{
    STATUS_REPORT(c->w, c->r, &retention_statement, "from", "to", "queue");
}
