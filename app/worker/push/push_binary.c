/* Turns the messages of a binary body into items. */
#include "worker/push/push_binary.h"

#include "wire/utf8.h"
#include "worker/core/gate.h"
#include "worker/core/payload.h"

/* What an item holds besides its payload and producer. A few bytes can unpack to very many items.
 */
enum { ITEM_BYTES = 256 };

/* A result in the answer, without its queue's name and with a generated transactionId. */
enum { RESULT_BYTES = 192 };

/* At least the bytes of `text` inside a JSON string. */
static size_t escaped_bytes(struct slice text)
{
    size_t bytes = text.n;
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c < 0x20)
            bytes += 5;
        else if (c == '"' || c == '\\')
            bytes++;
    }
    return bytes;
}

/* The body names a queue once for a group of messages, but the answer repeats it for each. */
static size_t answer_bytes(const struct binary_body *body)
{
    const struct binary_message *messages = (const void *)body->messages.p;
    size_t bytes = 0, queue_bytes = 0;
    if (body->counts_only)
        return 0;
    for (size_t i = 0; i < body->count; i++) {
        if (i == 0 || messages[i].queue.p != messages[i - 1].queue.p)
            queue_bytes = escaped_bytes(messages[i].queue);
        bytes += RESULT_BYTES + queue_bytes + escaped_bytes(messages[i].transaction_id);
    }
    return bytes;
}

static int item_fill(struct worker *w, struct request *r, const struct binary_message *m,
                     struct push_item *item, struct err *err)
{
    struct json_value payload, headers = {m->headers.n > 0 ? JSON_OBJECT : JSON_ABSENT, m->headers};
    item->message.id = m->has_id ? m->id : uuid_v7_ordered();
    item->message.transaction_id = m->transaction_id;
    if (!utf8_valid(m->transaction_id)) {
        (void)err_set(err, "transactionId is not valid UTF-8");
        return 400;
    }
    if (!json_validate(m->payload, &payload, err)) {
        (void)err_prefix(err, "payload");
        return 400;
    }
    struct attributes attributes = payload_read_attributes(r, (struct json_value){0}, headers);
    item->message.payload =
        payload_seal(w, request_arena(r), item->queue, payload.raw, &attributes);
    return push_item_identify(request_arena(r), item, err) ? 0 : 400;
}

static int items_fill(struct worker *w, struct request *r, const struct binary_message *messages,
                      struct push_binary *out, struct err *err)
{
    out->items = arena_zarray(request_arena(r), out->count, sizeof *out->items);
    for (size_t i = 0; i < out->count; i++) {
        struct push_item *item = &out->items[i];
        item->queue = messages[i].queue;
        item->partition = messages[i].partition;
        int status = push_item_address(r, item, err);
        if (status == 0)
            status = item_fill(w, r, &messages[i], item, err);
        if (status != 0) {
            (void)err_prefix(err, "message %zu", i);
            return status;
        }
    }
    return 0;
}

int push_binary_read(struct worker *w, struct request *r, struct push_binary *out, struct err *err)
{
    const struct binary_limits limits = {(size_t)w->settings.max_body_bytes, PUSH_MAX_ITEMS};
    struct binary_body body;
    int status;
    size_t item_bytes = ITEM_BYTES + gate_caller(r)->subject_json.n;
    if (!binary_body_read(request_body(r), limits, request_arena(r), &body, err)) {
        status = body.too_large ? 413 : 400;
    } else if (!request_reserve(r, body.unpacked + body.count * item_bytes + answer_bytes(&body))) {
        (void)err_set(err, "overloaded");
        status = 429;
    } else {
        *out = (struct push_binary){body.counts_only, body.head, NULL, body.count};
        status = items_fill(w, r, (const void *)body.messages.p, out, err);
    }
    buf_free(&body.messages);
    if (status != 0)
        (void)err_prefix(err, "bad body");
    return status;
}
