/* The diagnosis of a queue. SQL describes the cursors; this file adds their head messages,
 * and those that fail behind the head. */
#include "worker/control/why.h"

#include "wire/json_write.h"
#include "worker/call/report.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"

enum {
    WHY_DEFAULT_LIMIT = 20,
    WHY_MAX_LIMIT = 100,
    WHY_MAX_BYTES = 16 << 20, /* beyond this size, an answer gives only the place of each head */
};

#define WHY_SQL(has_key)                                                                           \
    "select entry, head, created_at, base_offset, blob, is_failing"                                \
    " from queen.why_queue_v1($1, $2, $3, $4, $5, $6 <> 0, $7 <> 0, $8, " has_key ")"
#define WHY_TYPES PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_INT4, PG_TEXT

PG_STATEMENT(keyed_statement, "why_queue", WHY_SQL("true"), WHY_TYPES);
PG_STATEMENT(keyless_statement, "why_queue_keyless", WHY_SQL("false"), WHY_TYPES);

enum { WHY_ENTRY, WHY_HEAD, WHY_CREATED, WHY_BASE, WHY_BLOB, WHY_IS_FAILING };

/* Writes the row's JSON object without its closing brace. */
static void why_open_entry(const PGresult *r, int row, struct buf *body)
{
    struct slice entry = pg_get_bytes(r, row, WHY_ENTRY);
    buf_put(body, entry.p, entry.n - 1);
}

static void why_write_message(struct worker *w, const PGresult *r, int row, const char *name,
                              struct buf *body)
{
    int64_t offset = pg_get_int8(r, row, WHY_HEAD);
    struct frame frame;
    struct err err;
    buf_printf(body, ",\"%s\":{\"offset\":%lld", name, (long long)offset);
    listing_write_time(body, "createdAt", r, row, WHY_CREATED);
    if (body->n < WHY_MAX_BYTES && !pg_is_null(r, row, WHY_BLOB) &&
        segment_read_frame(w->unpacker, pg_get_bytes(r, row, WHY_BLOB),
                           offset - pg_get_int8(r, row, WHY_BASE), &frame, &err)) {
        struct payload payload;
        payload_open(&frame, &payload);
        BUF_PUT_LITERAL(body, ",\"id\":");
        json_write_uuid(body, &frame.message_id);
        BUF_PUT_LITERAL(body, ",\"transactionId\":");
        json_write_string(body, frame.transaction_id);
        payload_write_data(w, &payload, body);
        payload_write_attributes(&payload, SHOW_ALL & ~SHOW_PRODUCER, 0, body);
    }
    buf_putc(body, '}');
}

static int why_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (PQntuples(r) == 0) {
        BUF_PUT_LITERAL(body, "{\"error\":\"Queue not found\"}");
        return 404;
    }
    why_open_entry(r, 0, body);
    BUF_PUT_LITERAL(body, ",\"partitions\":[");
    for (int row = 1; row < PQntuples(r); row++) {
        if (row > 1)
            buf_putc(body, ',');
        why_open_entry(r, row, body);
        why_write_message(call->w, r, row, "head", body);
        if (row + 1 < PQntuples(r) && pg_get_bool(r, row + 1, WHY_IS_FAILING))
            why_write_message(call->w, r, ++row, "failing", body);
        buf_putc(body, '}');
    }
    BUF_PUT_LITERAL(body, "]}");
    return 200;
}

void why_handle(const struct route_call *c)
{
    static const char *const filters[] = {"consumerGroup", "partition", "cause"};
    struct report *report =
        report_new(c->w, c->r, worker_has_key(c->w) ? &keyed_statement : &keyless_statement);
    report->call.render = why_render;
    report_flag(report, "deleteMetadata", true, 2);
    report_flag(report, "byCause", false, 3);
    /* Without byCause, cause stays unread, which gives a warning. */
    size_t filter_count = report->call.number[3] ? 3 : 2;
    if (report_queue(report, 0, c->names[0]) && report_query(report, filters, filter_count, 1) &&
        report_page(report, WHY_DEFAULT_LIMIT, WHY_MAX_LIMIT, 0))
        report_start(report);
}
