/* Writes the results of an ack as JSON. */
#include "worker/ack/ack_render.h"

#include "wire/json_write.h"

static void ack_write_error(struct buf *out, enum ack_error error)
{
    if (error == ACK_NO_ERROR)
        BUF_PUT_LITERAL(out, "null");
    else
        json_write_string(out, ack_error_text(error));
}

static void ack_write_item(struct buf *out, size_t index, const struct ack_item *item)
{
    BUF_PUT_LITERAL(out, "{\"index\":");
    buf_put_int(out, (int64_t)index);
    BUF_PUT_LITERAL(out, ",\"transactionId\":");
    json_write_string(out, item->transaction_id);
    BUF_PUT_LITERAL(out, ",\"success\":");
    json_write_bool(out, item->error == ACK_NO_ERROR);
    BUF_PUT_LITERAL(out, ",\"error\":");
    ack_write_error(out, item->error);
    BUF_PUT_LITERAL(out, ",\"leaseReleased\":");
    json_write_bool(out, item->lease_released);
    BUF_PUT_LITERAL(out, ",\"dlq\":");
    json_write_bool(out, item->dlq);
    BUF_PUT_LITERAL(out, ",\"noop\":");
    json_write_bool(out, item->noop);
    if (item->redelivers)
        BUF_PUT_LITERAL(out, ",\"redelivers\":true");
    if (item->conflated >= 0) {
        BUF_PUT_LITERAL(out, ",\"conflated\":");
        buf_put_int(out, item->conflated);
    }
    buf_putc(out, '}');
}

void ack_render_items(const struct ack_call *call, struct buf *body)
{
    buf_reserve(body, call->count * 192 + 2);
    buf_putc(body, '[');
    for (size_t i = 0; i < call->count; i++) {
        if (i > 0)
            buf_putc(body, ',');
        ack_write_item(body, i, &call->items[i]);
    }
    buf_putc(body, ']');
}

void ack_render_counts(const struct ack_call *call, struct buf *body)
{
    enum ack_error error = ACK_NO_ERROR;
    size_t failed = 0;
    for (size_t i = 0; i < call->count; i++)
        if (call->items[i].error != ACK_NO_ERROR && failed++ == 0)
            error = call->items[i].error;
    buf_printf(body, "{\"count\":%zu,\"success\":%zu,\"failed\":%zu,\"error\":", call->count,
               call->count - failed, failed);
    ack_write_error(body, error);
    buf_putc(body, '}');
}
