/* GET /api/v1/resources/jobs: what runs and what fails in all job queues. */
#include "worker/jobs/jobs.h"

#include "base/logger.h"
#include "wire/input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/core/payload.h"
#include "worker/jobs/job_row.h"

enum { OVERVIEW_DEFAULT_LIMIT = 25, OVERVIEW_MAX_LIMIT = 200, OVERVIEW_DATA_BYTES = 16 << 10 };

PG_STATEMENT(overview_statement, "jobs_overview",
             "select list, entry, blob, index, txn, progress"
             " from queen.jobs_overview_v1($1, $2, $3, $4, $5, $6, $7)",
             PG_TEXT, PG_INT4, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4);
enum { TEXT_QUEUE, TEXT_SEARCH, TEXT_SORT, TEXTS };
enum { ROW_LIST, ROW_ENTRY, ROW_BLOB, ROW_INDEX, ROW_TXN, ROW_PROGRESS };
enum { LIST_RUNNING = 1, LIST_ERRORS };

/* Leaves the object open. */
static void overview_write_entry(const PGresult *r, int row, struct buf *body)
{
    struct slice entry = pg_get_bytes(r, row, ROW_ENTRY);
    buf_put(body, entry.p, entry.n - 1);
}

static struct observed_segment overview_place(const PGresult *r, int row, struct arena *arena)
{
    struct json_value entry, queue, partition, offset;
    const struct json_field fields[] = {
        {"queue", &queue}, {"partition", &partition}, {"offset", &offset}};
    struct observed_segment place = {0};
    struct err err;
    if (!json_validate(pg_get_bytes(r, row, ROW_ENTRY), &entry, &err) ||
        !json_field_peek(entry, JSON_FIELDS(fields), &err) ||
        !json_field_text(queue, "queue", arena, &place.queue, &err) ||
        !json_field_text(partition, "partition", arena, &place.partition, &err) ||
        !json_field_int(offset, "offset", &place.offset, &err))
        logger_error("jobs", "an entry of the overview cannot be read: %s", err.text);
    return place;
}

static void overview_write_message(struct worker *w, const PGresult *r, int row,
                                   struct segment_iter *segment, struct buf *body)
{
    struct frame frame;
    struct payload payload;
    struct arena names = {0};
    bool found =
        !pg_is_null(r, row, ROW_BLOB) &&
        job_row_find_frame(w, pg_get_bytes(r, row, ROW_BLOB), pg_get_int4(r, row, ROW_INDEX),
                           overview_place(r, row, &names), segment, &frame);
    arena_free(&names);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    if (!pg_is_null(r, row, ROW_TXN))
        json_write_string(body, pg_get_bytes(r, row, ROW_TXN));
    else if (found)
        json_write_string(body, frame.transaction_id);
    else
        BUF_PUT_LITERAL(body, "null");
    if (pg_get_int4(r, row, ROW_LIST) != LIST_RUNNING)
        return;
    if (found && frame.payload.n <= OVERVIEW_DATA_BYTES) {
        payload_open(&frame, &payload);
        payload_write_data(w, &payload, body);
    } else {
        BUF_PUT_LITERAL(body, ",\"data\":null,\"dataOmitted\":true");
    }
}

static int overview_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct segment_iter segment = {0};
    int row = 0;
    overview_write_entry(r, row++, body);
    for (int list = LIST_RUNNING; list <= LIST_ERRORS; list++) {
        buf_printf(body, ",\"%s\":[", list == LIST_RUNNING ? "running" : "errors");
        for (int first = row; row < PQntuples(r) && pg_get_int4(r, row, ROW_LIST) == list; row++) {
            if (row > first)
                buf_putc(body, ',');
            overview_write_entry(r, row, body);
            overview_write_message(call->w, r, row, &segment, body);
            if (list == LIST_RUNNING)
                job_row_write_stored(call->w, "progress",
                                     pg_get_bytes_or_empty(r, row, ROW_PROGRESS), body);
            buf_putc(body, '}');
        }
        buf_putc(body, ']');
    }
    buf_putc(body, '}');
    return 200;
}

void jobs_handle_overview(const struct route_call *c)
{
    static const char *const names[] = {"queue", "search", "sort"};
    static const char *const offsets[] = {"runningOffset", "errorsOffset", "queuesOffset"};
    struct report *report = report_new(c->w, c->r, &overview_statement);
    report->call.render = overview_render;
    if (!report_limit(report, OVERVIEW_DEFAULT_LIMIT, OVERVIEW_MAX_LIMIT, 0) ||
        !report_query(report, names, TEXTS, 0))
        return;
    for (size_t i = 0; i < sizeof offsets / sizeof *offsets; i++)
        if (!report_offset(report, offsets[i], 1 + i))
            return;
    struct slice sort = report->call.text[TEXT_SORT];
    if (sort.n > 0 && !slice_is(sort, "trouble"))
        input_refuse("sort must be trouble, or be left out");
    report_start(report);
}
