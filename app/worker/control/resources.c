/* What is there and how much of it (contract 2, section 1). */
#include "worker/control/resources.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/grant_guard.h"
#include "worker/call/cursor_move.h"
#include "worker/call/report.h"
#include "worker/wait/filter_wait.h"
#include "worker/wait/wake.h"

static const char queue_not_found[] = "Queue not found";

PG_STATEMENT(queues_statement, "queues_list",
             "select queen.queues_list_v2($1, $2, $3, $4, $5 <> 0)", PG_TEXT, PG_TEXT, PG_INT4,
             PG_INT4, PG_INT4);

PG_STATEMENT(queue_statement, "queue_get", "select queen.queue_get_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(depth_statement, "queue_depth", "select queen.queue_depth_v1($1, $2, $3, $4)", PG_TEXT,
             PG_TEXT, PG_INT4, PG_INT4);

PG_STATEMENT(
    releasing_statement, "queue_depth_releasing",
    "select queen.json_extend_v1(queen.queue_depth_v1($1, $2, $3, $4)::json, json_build_object("
    "'releasing', queen.job_flows_releasing_v1($1, coalesce(nullif($2, ''), "
    "'__QUEUE_MODE__'))))::text",
    PG_TEXT, PG_TEXT, PG_INT4, PG_INT4);

PG_STATEMENT(overview_statement, "overview", "select queen.overview_v1()");

PG_STATEMENT(activity_statement, "overview_activity", "select queen.overview_activity_v1($1, $2)",
             PG_INT4, PG_TEXT);

PG_STATEMENT(labels_statement, "queue_labels", "select queen.queue_labels_v1($1, $2, $3)", PG_TEXT,
             PG_INT4, PG_INT4);

PG_STATEMENT(partitions_statement, "partitions_list",
             "select queen.partitions_list_v2($1, $2, $3, $4, $5, $6 <> 0)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_INT4, PG_INT4, PG_INT4);

PG_STATEMENT(clear_statement, "queue_clear",
             "select cleared, next, skipped from queen.queue_clear_v2($1, $2, $3, 50, $4 <> 0)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4);

static void resources_page(struct report *report)
{
    if (report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        report_start(report);
}

void resources_handle_queues(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &queues_statement);
    if (report_search(report, 0, true))
        report_start(report);
}

void resources_handle_queue(const struct route_call *c)
{
    if (!grant_guard_admit_consumer(c, NULL))
        return;
    struct report *report = report_new(c->w, c->r, &queue_statement);
    report->not_found = queue_not_found;
    if (report_queue(report, 0, c->names[0]))
        resources_page(report);
}

void resources_handle_depth(const struct route_call *c)
{
    if (!grant_guard_admit_consumer(c, QUERY_NAMES("group", "consumerGroup")))
        return;
    struct err err;
    bool releasing = false;
    if (!uri_param_bool(input_current()->query, "releasing", &releasing, &err))
        input_refuse("%s", err.text);
    struct report *report =
        report_new(c->w, c->r, releasing ? &releasing_statement : &depth_statement);
    report->not_found = queue_not_found;
    if (!report_queue(report, 0, c->names[0]) || !report_query_name(report, "group", 1))
        return;
    struct slice *names = report->call.text;
    if ((names[1].n == 0 && !report_query(report, (const char *const[]){"consumerGroup"}, 1, 1)) ||
        !report_page(report, REPORT_ROWS, REPORT_ROWS, 0))
        return;
    if (names[1].n > 0)
        filter_wait_start_call(&report->call, names[0], names[1]);
    else
        report_start(report);
}

void resources_handle_activity(const struct route_call *c)
{
    enum { MAX_MINUTES = 60 };
    struct slice path, query;
    struct err err;
    int64_t minutes = 0;
    uri_split(request_head(c->r)->target, &path, &query);
    if (!uri_param_int(query, "minutes", &minutes, &err) || minutes < 0 || minutes > MAX_MINUTES) {
        request_answer_error(c->r, 400, "minutes must be an integer from 0 to %d", MAX_MINUTES);
        return;
    }
    struct report *report = report_new(c->w, c->r, &activity_statement);
    report->call.number[0] = (int32_t)minutes;
    if (report_query(report, (const char *const[]){"queue"}, 1, 0))
        report_start(report);
}

void resources_handle_overview(const struct route_call *c)
{
    report_start(report_new(c->w, c->r, &overview_statement));
}

void resources_handle_namespaces(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &labels_statement);
    report->call.text[0] = SLICE_LITERAL("namespace");
    resources_page(report);
}

void resources_handle_tasks(const struct route_call *c)
{
    struct report *report = report_new(c->w, c->r, &labels_statement);
    report->call.text[0] = SLICE_LITERAL("task");
    resources_page(report);
}

void resources_handle_partitions(const struct route_call *c)
{
    static const char *const names[] = {"queue"};
    struct report *report = report_new(c->w, c->r, &partitions_statement);
    if (report_query(report, names, 1, 0) && report_search(report, 1, false))
        report_start(report);
}

/* By place in call.number. The sums are over the steps so far; text[2] is where the next begins. */
enum { CLEAR_WITH_COUNTS, CLEAR_SUM, CLEAR_SUM_PENDING };

static int clear_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (pg_is_null(r, 0, 0)) {
        buf_printf(body, "{\"error\":\"%s\"}",
                   call->text[1].n > 0 ? "Queue or partition not found" : queue_not_found);
        return 404;
    }
    call->number[CLEAR_SUM] += pg_get_int8(r, 0, 0);
    call->number[CLEAR_SUM_PENDING] += pg_get_int8(r, 0, 2);
    if (!pg_is_null(r, 0, 1)) {
        audit_step(call->audit, pg_get_int8(r, 0, 0));
        call->text[2] = arena_copy(request_arena(call->r), pg_get_bytes(r, 0, 1));
        admin_call_step(call);
        return 0;
    }
    audit_done(call->audit, pg_get_int8(r, 0, 0));
    wake_send(call->w, table_hash(call->text[0], (struct slice){0}), 0, 0); /* leases have ended */
    BUF_PUT_LITERAL(body, "{\"success\":true,\"queue\":");
    json_write_string(body, scope_plain_name(call->text[0]));
    buf_printf(body, ",\"cleared\":%lld", (long long)call->number[CLEAR_SUM]);
    if (call->with_counts)
        cursor_move_write(body, call->number[CLEAR_SUM_PENDING], 0);
    buf_putc(body, '}');
    return 200;
}

static struct report *clear_new(struct worker *w, struct request *r)
{
    struct report *report = report_new(w, r, &clear_statement);
    report->call.render = clear_render;
    return report;
}

static void clear_audit(struct admin_call *call)
{
    call->audit =
        AUDIT_BEGIN(call, "queue.clear", {"queue", call->text[0]}, {"partition", call->text[1]});
}

struct admin_call *queue_clear_call(struct worker *w, struct request *r, struct slice queue)
{
    struct admin_call *call = &clear_new(w, r)->call;
    call->text[0] = queue;
    clear_audit(call);
    return call;
}

void queue_handle_clear(const struct route_call *c)
{
    struct report *report = clear_new(c->w, c->r);
    struct admin_call *call = &report->call;
    if (!cursor_move_read_counts(call) || !report_queue(report, 0, c->names[0]) ||
        !report_query_name(report, "partition", 1))
        return;
    call->number[CLEAR_WITH_COUNTS] = call->with_counts;
    clear_audit(call);
    report_start(report);
}
