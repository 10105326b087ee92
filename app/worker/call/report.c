/* Calls that PostgreSQL answers. */
#include "worker/call/report.h"

#include "wire/input.h"
#include "wire/uri.h"
#include "worker/core/listing.h"

static void report_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    size_t text = 0, number = 0;
    for (int i = 0; i < job->statement->param_count; i++) {
        if (job->statement->types[i] == PG_TEXT)
            pg_param_text(params, call->text[text++]);
        else if (job->statement->types[i] == PG_INT8)
            pg_param_int8(params, call->number[number++]);
        else
            pg_param_int4(params, (int32_t)call->number[number++]);
    }
}

static int report_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (!pg_is_null(r, 0, 0)) {
        buf_put_slice(body, pg_get_bytes(r, 0, 0));
        return 200;
    }
    buf_printf(body, "{\"error\":\"%s\"}", TABLE_OWNER(call, struct report, call)->not_found);
    return 404;
}

struct report *report_new(struct worker *w, struct request *r, const struct pg_statement *statement)
{
    struct report *report = arena_zarray(request_arena(r), 1, sizeof *report);
    admin_call_init(&report->call, w, r, statement, report_build);
    report->call.render = report_render;
    for (size_t i = 0; i < sizeof report->call.text / sizeof *report->call.text; i++)
        report->call.text[i] = (struct slice){"", 0};
    return report;
}

static struct slice report_query_text(const struct report *report)
{
    struct slice path, query;
    uri_split(request_head(report->call.r)->target, &path, &query);
    return query;
}

bool report_query(struct report *report, const char *const *names, size_t count, size_t first)
{
    struct request *r = report->call.r;
    struct slice query = report_query_text(report);
    for (size_t i = 0; i < count; i++)
        if (!listing_read_text(r, query, names[i], &report->call.text[first + i]))
            return false;
    return true;
}

static bool report_number(struct report *report, const char *name, int64_t dflt, size_t at)
{
    struct err err;
    int64_t value = dflt;
    if (!uri_param_int(report_query_text(report), name, &value, &err)) {
        request_answer_error(report->call.r, 400, "%s", err.text);
        return false;
    }
    report->call.number[at] = value;
    return true;
}

bool report_limit(struct report *report, int64_t dflt, int64_t most, size_t at)
{
    if (!report_number(report, "limit", dflt, at))
        return false;
    report->call.number[at] = input_cap("limit", report->call.number[at], 1, most);
    return true;
}

bool report_offset(struct report *report, const char *name, size_t at)
{
    if (!report_number(report, name, 0, at))
        return false;
    report->call.number[at] = input_range(name, report->call.number[at], 0, INT32_MAX);
    return true;
}

bool report_page(struct report *report, int64_t dflt, int64_t most, size_t first)
{
    return report_limit(report, dflt, most, first) && report_offset(report, "offset", first + 1);
}

void report_flag(struct report *report, const char *name, bool dflt, size_t at)
{
    struct err err;
    bool value = dflt;
    if (!uri_param_bool(report_query_text(report), name, &value, &err))
        input_refuse("%s", err.text);
    report->call.number[at] = value;
}

bool report_search(struct report *report, size_t first, bool has_bytes)
{
    static const char *const names[] = {"search", "sort"};
    if (!report_query(report, names, 2, first))
        return false;
    struct slice sort = report->call.text[first + 1];
    if (sort.n > 0 && !slice_is(sort, "name") && !slice_is(sort, "pending") &&
        !(has_bytes && slice_is(sort, "bytes")))
        input_refuse("sort must be name or pending%s", has_bytes ? ", or bytes" : "");
    report_flag(report, "count", false, 2);
    return report_page(report, REPORT_ROWS, REPORT_ROWS, 0);
}

bool report_name(struct report *report, size_t at, const char *field, struct slice name)
{
    struct err err;
    int status = scope_field(scope_of(report->call.r), field, &name, &err);
    if (status != 0) {
        request_answer_error(report->call.r, status, "%s", err.text);
        return false;
    }
    report->call.text[at] = name;
    return true;
}

bool report_query_name(struct report *report, const char *name, size_t at)
{
    struct request *r = report->call.r;
    struct slice value;
    struct err err;
    bool found;
    if (!uri_param(report_query_text(report), name, request_arena(r), &value, &found, &err)) {
        request_answer_error(r, 400, "%s", err.text);
        return false;
    }
    return !found || report_name(report, at, name, value);
}

bool report_queue(struct report *report, size_t at, struct slice queue)
{
    struct err err;
    int status = scope_queue_or_empty(scope_of(report->call.r), &queue, &err);
    report->call.text[at] = queue;
    if (status != 0)
        request_answer_error(report->call.r, status, "%s", err.text);
    return status == 0;
}

void report_start(struct report *report)
{
    admin_call_start(&report->call);
}
