/* What a reader asks before it fetches: which partitions changed, and the offset at a time. */
#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/fetch/fetch.h"

enum { CHANGED_MAX_PAGE = 1000 };

PG_STATEMENT(offsets_statement, "fetch_offsets", "select queen.fetch_offsets_v1($1::jsonb)",
             PG_TEXT);

PG_STATEMENT(changed_statement, "partitions_changed",
             "select queen.partitions_changed_v1($1::jsonb)", PG_TEXT);

/* Validates the next entry and appends it as SQL takes it, without the closing brace. Returns 0 or
 * the HTTP status. */
typedef int entry_copier(struct request *r, struct json_iter *it, struct buf *out, struct err *err);

static void entry_write_text(struct buf *out, const char *name, struct slice text)
{
    if (text.n == 0)
        return;
    buf_printf(out, ",\"%s\":", name);
    json_write_string(out, text);
}

static int entry_begin(struct request *r, struct json_value queue, struct json_value partition,
                       bool whole_queue, struct buf *out, struct err *err)
{
    struct fetch_source source;
    int status = fetch_read_source(r, queue, partition, whole_queue, &source, err);
    if (status != 0)
        return status;
    BUF_PUT_LITERAL(out, "{\"queue\":");
    json_write_string(out, source.queue);
    entry_write_text(out, "partition", source.partition);
    return 0;
}

static int offsets_copy(struct request *r, struct json_iter *it, struct buf *out, struct err *err)
{
    struct json_value queue, partition, timestamp;
    const struct json_field fields[] = {
        {"queue", &queue}, {"partition", &partition}, {"timestamp", &timestamp}};
    const int64_t last_ms = 253402300799999; /* the end of the year 9999 */
    struct slice time = {0};
    int64_t ms = 0;
    if (!json_field_next_pick(it, JSON_FIELDS(fields), err))
        return 400;
    /* Here a number always means milliseconds, however small it is. */
    bool numeric = timestamp.type == JSON_NUMBER;
    if (numeric ? !json_field_range(timestamp, "timestamp", 0, last_ms, &ms, err)
                : !json_field_time(timestamp, "timestamp", request_arena(r), &time, err))
        return 400;
    if (!numeric && time.n == 0) {
        (void)err_set(err, "timestamp is required");
        return 400;
    }
    int status = entry_begin(r, queue, partition, false, out, err);
    BUF_PUT_LITERAL(out, ",\"timestamp\":");
    if (numeric)
        json_write_time(out, ms * 1000);
    else
        json_write_string(out, time);
    return status;
}

static int changed_copy(struct request *r, struct json_iter *it, struct buf *out, struct err *err)
{
    struct json_value queue, since, after, limit;
    const struct json_field fields[] = {
        {"queue", &queue}, {"since", &since}, {"after", &after}, {"limit", &limit}};
    struct slice time = {0}, cursor = {0};
    int64_t page = CHANGED_MAX_PAGE;
    if (!json_field_next_pick(it, JSON_FIELDS(fields), err) ||
        !json_field_time(since, "since", request_arena(r), &time, err) ||
        !json_field_text(after, "after", request_arena(r), &cursor, err) ||
        !json_field_int(limit, "limit", &page, err))
        return 400;
    int status = entry_begin(r, queue, (struct json_value){0}, true, out, err);
    entry_write_text(out, "since", time);
    entry_write_text(out, "after", cursor);
    BUF_PUT_LITERAL(out, ",\"limit\":");
    buf_put_int(out, input_cap("limit", page, 1, CHANGED_MAX_PAGE));
    return status;
}

static void lookup_start(const struct route_call *c, const struct pg_statement *statement,
                         entry_copier *copy)
{
    struct json_value entries;
    struct err err;
    size_t count;
    if (!json_field_array_body(request_body(c->r), "entries", &entries, &err) ||
        !json_field_list(entries, "entries", FETCH_MAX_ENTRIES, &count, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    struct json_iter it = json_iterate(entries);
    struct buf text = {0};
    buf_putc(&text, '[');
    for (size_t i = 0; i < count; i++) {
        int status = copy(c->r, &it, &text, &err);
        if (status != 0) {
            request_answer_error(c->r, status, "entry %zu: %s", i, err.text);
            buf_free(&text);
            return;
        }
        buf_put_slice(&text, slice_of(i + 1 < count ? "}," : "}"));
    }
    buf_putc(&text, ']');
    struct report *report = report_new(c->w, c->r, statement);
    report->call.text[0] = arena_copy(request_arena(c->r), buf_slice(&text));
    report->call.pg.reads = true;
    buf_free(&text);
    report_start(report);
}

void fetch_handle_offsets(const struct route_call *c)
{
    lookup_start(c, &offsets_statement, offsets_copy);
}

void fetch_handle_changed(const struct route_call *c)
{
    lookup_start(c, &changed_statement, changed_copy);
}
