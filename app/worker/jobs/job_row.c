/* Joins a job's state, which SQL has rendered, with its message. */
#include "worker/jobs/job_row.h"

#include "wire/json_write.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"

bool job_row_find_frame(struct worker *w, struct slice blob, int32_t index,
                        struct observed_segment place, struct segment_iter *segment,
                        struct frame *frame)
{
    struct err err;
    if (blob.n > 0 && !segment_open(w->unpacker, blob, segment, &err)) {
        observe_damage(w, place, err.text);
        *segment = (struct segment_iter){0};
    }
    struct segment_iter it = *segment;
    for (int32_t left = index; left >= 0; left--)
        if (!segment_next(&it, frame))
            return false;
    return true;
}

static bool row_read_frame(struct worker *w, const PGresult *r, int row,
                           struct segment_iter *segment, struct frame *frame)
{
    if (pg_is_null(r, row, JOB_BLOB)) {
        *frame = (struct frame){.transaction_id = pg_get_bytes_or_empty(r, row, JOB_TXN),
                                .payload = pg_get_bytes_or_empty(r, row, JOB_PAYLOAD)};
        if (!pg_is_null(r, row, JOB_MESSAGE_ID))
            frame->message_id = pg_get_uuid(r, row, JOB_MESSAGE_ID);
        return !pg_is_null(r, row, JOB_PAYLOAD);
    }
    struct uuid partition_id = {{0}};
    struct observed_segment place = {.partition = pg_get_bytes_or_empty(r, row, JOB_PARTITION)};
    if (!pg_is_null(r, row, JOB_PARTITION_ID)) { /* a timer has none */
        partition_id = pg_get_uuid(r, row, JOB_PARTITION_ID);
        place = (struct observed_segment){&partition_id, .offset = pg_get_int8(r, row, JOB_OFFSET)};
    }
    return job_row_find_frame(w, pg_get_bytes(r, row, JOB_BLOB), pg_get_int4(r, row, JOB_INDEX),
                              place, segment, frame);
}

static void row_write_address(const PGresult *r, int row, struct buf *body)
{
    listing_write_text(body, "partition", r, row, JOB_PARTITION);
    if (pg_is_null(r, row, JOB_PARTITION_ID)) {
        BUF_PUT_LITERAL(body, ",\"partitionId\":null,\"offset\":null");
        return;
    }
    struct uuid id = pg_get_uuid(r, row, JOB_PARTITION_ID);
    BUF_PUT_LITERAL(body, ",\"partitionId\":");
    json_write_uuid(body, &id);
    buf_printf(body, ",\"offset\":%lld", (long long)pg_get_int8(r, row, JOB_OFFSET));
}

void job_row_write(struct worker *w, const PGresult *r, int row, struct segment_iter *segment,
                   struct buf *body)
{
    struct frame frame = {0};
    struct payload payload;
    struct slice status = pg_get_bytes(r, row, JOB_STATUS);
    bool is_record =
        slice_is(pg_get_bytes(r, row, JOB_SOURCE), "log") && pg_is_null(r, row, JOB_BLOB);
    bool readable = row_read_frame(w, r, row, segment, &frame);
    BUF_PUT_LITERAL(body, "\"transactionId\":");
    if (readable || is_record || frame.transaction_id.n > 0)
        json_write_string(body, frame.transaction_id);
    else
        BUF_PUT_LITERAL(body, "null");
    buf_putc(body, ',');
    buf_put(body, status.p + 1, status.n - 2);
    listing_write_time(body, "createdAt", r, row, JOB_CREATED_AT);
    row_write_address(r, row, body);
    if (!readable) {
        BUF_PUT_LITERAL(body, ",\"id\":null,\"data\":null");
        return;
    }
    BUF_PUT_LITERAL(body, ",\"id\":");
    json_write_uuid(body, &frame.message_id);
    payload_open(&frame, &payload);
    payload_write_attributes(&payload, SHOW_ALL, 0, body);
    payload_write_data(w, &payload, body);
}

int job_row_write_page(struct worker *w, const PGresult *r, int first, struct buf *body)
{
    enum { PAGE_BYTES = 16 << 20 }; /* a page ends with the job that exceeds this */
    struct segment_iter segment = {0};
    int row = first;
    BUF_PUT_LITERAL(body, ",\"jobs\":[");
    for (; row < PQntuples(r) && !pg_is_null(r, row, JOB_SOURCE) && body->n < PAGE_BYTES; row++) {
        if (row > first)
            buf_putc(body, ',');
        buf_putc(body, '{');
        job_row_write(w, r, row, &segment, body);
        buf_putc(body, '}');
    }
    buf_putc(body, ']');
    return row > first && row < PQntuples(r) ? row - 1 : -1;
}

void job_row_write_stored(struct worker *w, const char *name, struct slice stored, struct buf *body)
{
    struct err err;
    struct payload payload;
    payload_open(&(struct frame){.payload = stored.n > 0 ? stored : SLICE_LITERAL("null")},
                 &payload);
    buf_printf(body, ",\"%s\":", name);
    if (payload_write_json(w, &payload, body, &err))
        return;
    buf_printf(body, ",\"%sError\":", name);
    json_write_string(body, slice_of(err.text));
}
