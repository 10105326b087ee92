/* Reading an item that a request wants stored. For the push
 * route, transactions and stream sinks. */
#include "worker/push/push.h"

#include "wire/json_field.h"
#include "worker/core/payload.h"

static bool item_transaction_id(struct arena *arena, struct json_value v, struct push_item *item,
                                struct err *err)
{
    if (!json_field_string(v, "transactionId", arena, &item->message.transaction_id, err))
        return false;
    if (!json_present(v) || item->message.transaction_id.n == 0) {
        char *text = arena_alloc(arena, UUID_TEXT_SIZE);
        uuid_format(&item->message.id, text);
        item->message.transaction_id = (struct slice){text, UUID_TEXT_SIZE};
    }
    if (item->message.transaction_id.n > TRANSACTION_ID_MAX_BYTES)
        return err_set(err, "transactionId has %zu bytes, the limit is %d",
                       item->message.transaction_id.n, TRANSACTION_ID_MAX_BYTES);
    item->message.hash = txn_hash_of(item->message.transaction_id);
    return true;
}

int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                    enum push_origin origin, struct push_item *item, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value queue, partition, payload, data, id, transaction_id, trace_id, headers, link;
    const struct json_field fields[] = {
        {"queue", &queue},      {"partition", &partition},
        {"payload", &payload},  {"transactionId", &transaction_id},
        {"traceId", &trace_id}, {"headers", &headers},
        {"data", &data},        {origin == PUSH_SINK ? "messageId" : "type", &id},
        {"link", &link}};
    size_t count = origin == PUSH_ROUTE ? 6 : origin == PUSH_SINK ? 9 : 8;
    if (!json_field_next_pick(at, fields, count, err))
        return 400;
    if (origin == PUSH_SINK && !json_present(payload) && data.type != JSON_ABSENT)
        payload = data;
    if (origin == PUSH_SINK && json_present(link) && payload.type == JSON_ABSENT) {
        (void)err_set(err, "link without a payload to copy is not supported");
        return 400;
    }
    if (origin == PUSH_SINK && json_present(link))
        input_warn("link is not supported; the payload is stored as a copy");
    if (origin != PUSH_ROUTE && payload.type == JSON_ABSENT)
        payload =
            data.type != JSON_ABSENT ? data : (struct json_value){JSON_OBJECT, SLICE_LITERAL("{}")};
    if (!json_present(queue) || payload.type == JSON_ABSENT) {
        (void)err_set(err, "%s is required", json_present(queue) ? "payload" : "queue");
        return 400;
    }
    item->partition = SLICE_LITERAL("Default");
    if (origin != PUSH_SINK || !payload_read_id(arena, "messageId", id, &item->message.id))
        item->message.id = uuid_v7();
    if (!json_field_string(queue, "queue", arena, &item->queue, err) ||
        !json_field_string(partition, "partition", arena, &item->partition, err))
        return 400;
    int status = scope_queue(scope_of(r), "queue", &item->queue, err);
    if (status == 0)
        status = name_check("partition", item->partition, err);
    if (status != 0)
        return status;
    struct attributes attributes = payload_read_attributes(r, trace_id, headers);
    item->message.payload = payload_seal(w, arena, item->queue, payload.raw, &attributes);
    return item_transaction_id(arena, transaction_id, item, err) ? 0 : 400;
}
