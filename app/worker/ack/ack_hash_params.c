/* Only SQL knows which nack comes first in the partition, so it gets the text of each. */
#include "worker/ack/ack_hash_params.h"

#include "wire/base64.h"
#include "wire/hex.h"
#include "wire/json_write.h"
#include "worker/ack/ack_offsets.h"

/* SQL keeps 500 characters, and each has at most four bytes. */
enum { ACK_ERROR_MAX_BYTES = 2000 };

struct slice ack_error_cut(struct slice text)
{
    if (text.n <= ACK_ERROR_MAX_BYTES)
        return text;
    text.n = ACK_ERROR_MAX_BYTES;
    while (((unsigned char)text.p[text.n] & 0xc0) == 0x80) /* inside a character */
        text.n--;
    return text;
}

static void ack_key_write(struct buf *json, const struct ack_item *item)
{
    struct txn_hash key = ack_item_key(item);
    buf_putc(json, '"');
    hex_encode(key.bytes, TXN_HASH_SIZE, json);
    BUF_PUT_LITERAL(json, "\":");
}

static void ack_delays_write(struct buf *json, struct ack_item *const *items, size_t count)
{
    size_t written = 0;
    BUF_PUT_LITERAL(json, "\"delays\":{");
    for (size_t i = 0; i < count; i++) {
        if (items[i]->delay_ms < 0)
            continue;
        if (written++ > 0)
            buf_putc(json, ',');
        ack_key_write(json, items[i]);
        buf_printf(json, "%llde-3", (long long)items[i]->delay_ms);
    }
    buf_putc(json, '}');
}

static void ack_results_write(struct buf *json, struct ack_item *const *items, size_t count)
{
    size_t written = 0;
    for (size_t i = 0; i < count; i++) {
        if (items[i]->result.p == NULL)
            continue;
        buf_put_slice(json, slice_of(written++ > 0 ? "," : ",\"results\":{"));
        ack_key_write(json, items[i]);
        buf_putc(json, '"');
        base64_encode(items[i]->result, json);
        buf_putc(json, '"');
    }
    if (written > 0)
        buf_putc(json, '}');
}

static void ack_unstarted_write(struct buf *json, struct ack_item *const *items, size_t count)
{
    size_t written = 0;
    for (size_t i = 0; i < count; i++) {
        if (!items[i]->unstarted)
            continue;
        buf_put_slice(json, slice_of(written++ > 0 ? "," : ",\"unstarted\":{"));
        ack_key_write(json, items[i]);
        BUF_PUT_LITERAL(json, "true");
    }
    if (written > 0)
        buf_putc(json, '}');
}

static void ack_offsets_write(struct buf *json, struct ack_item *const *items, size_t count)
{
    if (!ack_offsets_any(items, count))
        return;
    BUF_PUT_LITERAL(json, ",\"offsets\":\"{");
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            buf_putc(json, ',');
        if (items[i]->names_offset)
            buf_put_int(json, items[i]->named_offset);
        else
            BUF_PUT_LITERAL(json, "null");
    }
    BUF_PUT_LITERAL(json, "}\"");
}

void ack_errors_write(struct buf *json, struct ack_item *const *items, size_t count)
{
    bool first = true;
    buf_putc(json, '{');
    ack_delays_write(json, items, count);
    ack_results_write(json, items, count);
    ack_unstarted_write(json, items, count);
    ack_offsets_write(json, items, count);
    for (size_t i = 0; i < count; i++) {
        const struct ack_item *item = items[i];
        if (item->status == ACK_COMPLETED || item->reason.n == 0)
            continue;
        struct slice text = ack_error_cut(item->reason);
        if (first) { /* as for a dead letter, it stands in for a nack without a text */
            BUF_PUT_LITERAL(json, ",\"\":");
            json_write_string(json, text);
            first = false;
        }
        buf_putc(json, ',');
        ack_key_write(json, item);
        json_write_string(json, text);
    }
    buf_putc(json, '}');
}

void ack_errors_bind(const struct ack_group *g, struct pg_params *params)
{
    if (g->all_completed && !ack_offsets_any(g->items, g->count)) {
        pg_param_null(params);
        return;
    }
    struct buf json = {0};
    ack_errors_write(&json, g->items, g->count);
    pg_param_text(params, buf_slice(&json));
    buf_free(&json);
}
