/* Turns the messages of a binary body into items. */
#include "worker/items/item_params.h"

#include "wire/utf8.h"
#include "worker/access/gate.h"
#include "worker/admission/admission.h"
#include "worker/admission/running.h"
#include "worker/core/payload.h"
#include "worker/items/item_render.h"

/* What an item holds besides its payload and producer. A few bytes can unpack to very many items.
 */
enum { ITEM_BYTES = 256 };

/* A result in the answer, without its queue's name and with a generated transactionId. */
enum { RESULT_BYTES = 192 };

/* The shortest JSON item without its values. */
enum { JSON_ITEM_BYTES = sizeof "{\"queue\":\"\",\"payload\":}" };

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

/* The body names a queue once for a group of messages, but JSON repeats it for each. */
struct expansion {
    size_t echoed; /* the names and ids in the answer */
    size_t json;   /* a JSON body with the same items */
};

static struct expansion expansion_of(const struct binary_body *body)
{
    const struct binary_message *messages = (const void *)body->messages.p;
    struct expansion sum = {.json = body->head.n};
    size_t queue_bytes = 0;
    for (size_t i = 0; i < body->count; i++) {
        const struct binary_message *m = &messages[i];
        if (i == 0 || m->queue.p != messages[i - 1].queue.p)
            queue_bytes = escaped_bytes(m->queue);
        size_t echoed = queue_bytes + escaped_bytes(m->transaction_id);
        sum.echoed += body->counts_only ? 0 : echoed;
        sum.json += JSON_ITEM_BYTES + echoed + m->partition.n + m->headers.n + m->payload.n;
    }
    return sum;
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
    struct attributes attributes = payload_read_push_attributes(r, (struct json_value){0}, headers);
    push_key_read(request_arena(r), (struct json_value){0}, headers, item);
    return push_fault_status(push_item_fill(w, r, payload.raw, &attributes, item, err));
}

static int items_fill(struct worker *w, struct request *r, const struct binary_message *messages,
                      struct push_binary *out, struct err *err)
{
    out->items = arena_zarray(request_arena(r), out->count, sizeof *out->items);
    for (size_t i = 0; i < out->count; i++) {
        struct push_item *item = &out->items[i];
        item->queue = messages[i].queue;
        item->partition = messages[i].partition;
        int status = push_fault_status(push_item_address(r, item, err));
        if (status == 0)
            status = item_fill(w, r, &messages[i], item, err);
        if (status != 0) {
            (void)err_prefix(err, "message %zu", i);
            return status;
        }
    }
    return 0;
}

static int overloaded(struct err *err)
{
    (void)err_set(err, "overloaded");
    return 429;
}

/* Only unpacking shows the number of messages. A body that was unpacked as a small one may still
 * have to wait; a large one has had its turn. Returns 0 or what push_binary_read() returns. */
static int body_admit(struct worker *w, struct request *r, const struct binary_body *body,
                      size_t stated, struct err *err)
{
    struct expansion expansion = expansion_of(body);
    /* A request that is alone may exceed the memory for bodies, but only as far as JSON can. */
    size_t most = (size_t)w->settings.max_memory_mb << 20;
    if (most < (size_t)w->settings.max_body_bytes)
        most = (size_t)w->settings.max_body_bytes;
    if (expansion.echoed > most) {
        (void)err_set(err,
                      "the answer would repeat %zu bytes of queue names and ids, the limit is %zu; "
                      "send fewer messages or ask for counts",
                      expansion.echoed, most);
        return 413;
    }
    if (!request_reserve(r, body->unpacked))
        return overloaded(err);
    if (stated >= RUNNING_UNIT_BYTES)
        admission_recount(r, expansion.json);
    else if (!admission_expand(r, expansion.json))
        return PUSH_BINARY_WAITS;
    size_t item_bytes =
        ITEM_BYTES + scope_caller(r)->producer_json.n + (body->counts_only ? 0 : RESULT_BYTES);
    return request_reserve(r, body->count * item_bytes + expansion.echoed) ? 0 : overloaded(err);
}

int push_binary_read(struct worker *w, struct request *r, struct push_binary *out, struct err *err)
{
    const struct binary_limits limits = {(size_t)w->settings.max_body_bytes, PUSH_MAX_ITEMS};
    struct binary_body body;
    int status;
    size_t stated = binary_body_stated_bytes(request_body(r));
    if (!admission_expand(r, stated < limits.unpacked ? stated : limits.unpacked))
        return PUSH_BINARY_WAITS;
    if (binary_body_read(request_body(r), limits, request_arena(r), &body, err))
        status = body_admit(w, r, &body, stated, err);
    else
        status = body.too_large ? 413 : 400;
    if (status == 0) {
        *out = (struct push_binary){body.counts_only, body.head, NULL, body.count};
        status = items_fill(w, r, (const void *)body.messages.p, out, err);
    }
    buf_free(&body.messages);
    if (status > 0)
        (void)err_prefix(err, "bad body");
    return status;
}
