/* Judges and renders the messages of a page of the feed. */
#include "worker/feed/feed_page.h"

#include "wire/input.h"
#include "wire/json_write.h"
#include "worker/core/payload.h"

#include <inttypes.h>

enum { ROW_POSITION, ROW_TS, ROW_QUEUE, ROW_PARTITION, ROW_PARTITION_ID, ROW_BASE, ROW_BLOB };

struct writer {
    struct worker *w;
    const struct feed_query *query;
    const PGresult *rows;
    int row;
    struct feed_page *page;
    struct buf *body;
    int64_t bytes;                /* of the payloads and headers so far */
    struct where_message message; /* the one that is being judged */
    struct buf data;              /* its decrypted payload */
    struct err *err;
};

static void entry_write(struct writer *writer, const struct frame *frame,
                        const struct payload *payload)
{
    const struct where_message *message = &writer->message;
    struct uuid partition_id = pg_get_uuid(writer->rows, writer->row, ROW_PARTITION_ID);
    struct buf *body = writer->body;
    if (writer->page->records++ > 0)
        buf_putc(body, ',');
    BUF_PUT_LITERAL(body, "{\"kind\":\"push\",\"position\":");
    buf_put_int(body, message->position);
    BUF_PUT_LITERAL(body, ",\"queue\":");
    json_write_string(body, message->queue);
    BUF_PUT_LITERAL(body, ",\"partition\":");
    json_write_string(body, message->partition);
    BUF_PUT_LITERAL(body, ",\"partitionId\":");
    json_write_uuid(body, &partition_id);
    BUF_PUT_LITERAL(body, ",\"offset\":");
    buf_put_int(body, message->offset);
    BUF_PUT_LITERAL(body, ",\"id\":");
    json_write_uuid(body, &frame->message_id);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    json_write_string(body, message->transaction_id);
    BUF_PUT_LITERAL(body, ",\"payload\":");
    buf_put_slice(body, message->data);
    BUF_PUT_LITERAL(body, ",\"ts\":");
    json_write_time(body, writer->page->resolved_us);
    payload_write_attributes(payload, SHOW_ALL, 0, body);
    buf_putc(body, '}');
    writer->bytes += (int64_t)(message->data.n + message->headers.n);
}

static bool message_judge(struct writer *writer, const struct frame *frame)
{
    struct payload payload;
    struct arena scratch = {0};
    payload_open(frame, &payload);
    buf_clear(&writer->data);
    if (!payload_write_json(writer->w, &payload, &writer->data, writer->err))
        return false;
    writer->message.transaction_id = frame->transaction_id;
    writer->message.headers = payload.attributes.headers;
    writer->message.data = buf_slice(&writer->data);
    if (where_holds(&writer->query->where, &writer->message, &scratch))
        entry_write(writer, frame, &payload);
    arena_free(&scratch);
    return true;
}

static bool segment_judge(struct writer *writer)
{
    struct segment_iter it;
    struct frame frame;
    writer->message = (struct where_message){
        .queue = pg_get_bytes(writer->rows, writer->row, ROW_QUEUE),
        .partition = pg_get_bytes(writer->rows, writer->row, ROW_PARTITION),
        .position = writer->page->upto,
        .offset = pg_get_int8(writer->rows, writer->row, ROW_BASE),
    };
    struct slice blob = pg_get_bytes(writer->rows, writer->row, ROW_BLOB);
    if (!segment_open(writer->w->unpacker, blob, &it, writer->err))
        return false;
    for (; it.at < it.frames.n; writer->message.offset++) {
        if (!segment_next(&it, &frame))
            return err_set(writer->err, "damaged frame");
        if (!message_judge(writer, &frame))
            return false;
    }
    return true;
}

static bool row_is_loss(const PGresult *rows, int row)
{
    return pg_is_null(rows, row, ROW_BLOB) && !pg_is_null(rows, row, ROW_QUEUE);
}

int feed_page_write_losses(const PGresult *rows, const struct feed_page *page, struct buf *body)
{
    int count = 0;
    for (int row = 0; row < PQntuples(rows) && row_is_loss(rows, row); row++) {
        if (pg_get_int8(rows, row, ROW_POSITION) > page->upto)
            continue;
        if (count++ > 0)
            buf_putc(body, ',');
        json_write_string(body, pg_get_bytes(rows, row, ROW_QUEUE));
    }
    return count;
}

bool feed_page_write(struct worker *w, const struct feed_query *query, const PGresult *rows,
                     struct feed_page *page, struct buf *body, struct err *err)
{
    struct writer writer = {
        .w = w, .query = query, .rows = rows, .page = page, .body = body, .err = err};
    bool is_readable = true;
    for (; is_readable && writer.row < PQntuples(rows); writer.row++) {
        if (row_is_loss(rows, writer.row))
            continue;
        int64_t position = pg_get_int8(rows, writer.row, ROW_POSITION);
        bool has_segment = !pg_is_null(rows, writer.row, ROW_BLOB);
        bool is_full = page->records >= query->max_records || writer.bytes >= query->max_bytes;
        if (has_segment && is_full && position > page->upto)
            break;
        page->upto = position;
        if (!pg_is_null(rows, writer.row, ROW_TS))
            page->resolved_us = pg_get_time_us(rows, writer.row, ROW_TS);
        is_readable = !has_segment || segment_judge(&writer);
    }
    buf_free(&writer.data);
    return is_readable ||
           err_prefix(err, "position %" PRId64 ", queue \"%.*s\", offset %" PRId64, page->upto,
                      INPUT_QUOTE(writer.message.queue), writer.message.offset);
}
