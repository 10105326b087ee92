/* Joins a key's counts with the messages of its jobs. SQL checks the state and the cursor. */
#include "worker/flows/flow_show.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/uri.h"
#include "worker/call/report.h"
#include "worker/core/listing.h"
#include "worker/jobs/job_row.h"

PG_STATEMENT(page_statement, "flow_page",
             "select " JOB_ROW_SQL ", next_after from queen.job_flow_page_v1($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4);
enum { PAGE_NEXT_AFTER = JOB_COLUMNS };

static int page_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct slice counts = pg_get_bytes(r, 0, JOB_STATUS);
    buf_put(body, counts.p, counts.n - 1);
    int last = job_row_write_page(call->w, r, 1, body);
    BUF_PUT_LITERAL(body, ",\"nextAfter\":");
    if (last >= 0)
        json_write_string(body, pg_get_bytes(r, last, PAGE_NEXT_AFTER));
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, '}');
    return 200;
}

void flow_handle_get(const struct route_call *c)
{
    static const char *const names[] = {"state", "after"};
    struct report *report = report_new(c->w, c->r, &page_statement);
    struct err err;
    int64_t limit = JOB_PAGE_DEFAULT_LIMIT;
    if (!report_name(report, 0, "key", c->names[0]) || !report_query(report, names, 2, 1))
        return;
    if (!uri_param_int(input_current()->query, "limit", &limit, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    report->call.text[0] = scope_stored_name(scope_of(c->r), report->call.text[0]);
    report->call.number[0] = input_cap("limit", limit, 0, LISTING_MAX_LIMIT);
    report->call.render = page_render;
    report_start(report);
}
