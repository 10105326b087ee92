/* Reading an item that a request wants stored. For the push
 * route, transactions and stream sinks. */
#include "worker/push/push_types.h"

#include "wire/json_field.h"
#include "worker/access/key_guard.h"
#include "worker/core/payload.h"
#include "worker/push/push_delay.h"
#include "worker/push/push_key.h"
#include "worker/push/push_link.h"

bool push_items_lack_key(struct worker *w, struct request *r, const struct push_item *items,
                         size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (key_guard_refuses(w, r, items[i].queue, items[i].message.payload))
            return true;
    return false;
}

/* A sink with a payload can be stored without its link, so a wrong link only gets a warning. */
static int item_link(struct request *r, struct json_value link, const struct uuid *source,
                     bool has_payload, struct push_item *item, struct err *err)
{
    int status = push_link_parse(r, link, source, item, err);
    if (status == 0)
        return 0;
    item->link = NULL;
    (void)err_prefix(err, has_payload ? "link was ignored" : "link");
    if (has_payload)
        input_warn("%s", err->text);
    return has_payload ? 0 : status;
}

int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                    enum push_origin origin, const struct uuid *source, struct push_item *item,
                    struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value queue, partition, payload, data, id, transaction_id, trace_id, headers, link;
    struct json_value delay_seconds, deliver_at, key;
    bool sink = origin == PUSH_SINK;
    const struct json_field fields[] = {
        {"queue", &queue},
        {"partition", &partition},
        {"payload", &payload},
        {"transactionId", &transaction_id},
        {"traceId", &trace_id},
        {"headers", &headers},
        {sink ? "messageId" : "delaySeconds", sink ? &id : &delay_seconds},
        {sink ? "link" : "deliverAt", sink ? &link : &deliver_at},
        {sink ? "data" : "uniqueKey", sink ? &data : &key},
        {"data", &data},
        {"type", NULL}};
    size_t count = origin == PUSH_TRANSACTION ? 11 : 9;
    if (!json_field_next_pick(at, fields, count, err))
        return 400;
    if (origin == PUSH_SINK && !json_present(payload) && data.type != JSON_ABSENT)
        payload = data;
    if (origin == PUSH_SINK && json_present(link)) {
        int refused = item_link(r, link, source, payload.type != JSON_ABSENT, item, err);
        if (refused != 0)
            return refused;
        if (item->link != NULL)
            item->link->payload = payload.raw;
    }
    if (origin != PUSH_ROUTE && payload.type == JSON_ABSENT)
        payload =
            data.type != JSON_ABSENT ? data : (struct json_value){JSON_OBJECT, SLICE_LITERAL("{}")};
    if (!json_present(queue) || payload.type == JSON_ABSENT) {
        (void)err_set(err, "%s is required", json_present(queue) ? "payload" : "queue");
        return 400;
    }
    item->partition = SLICE_LITERAL("Default");
    bool has_id = origin == PUSH_SINK && payload_read_id(arena, "messageId", id, &item->message.id);
    if (!has_id)
        item->message.id = uuid_v7_ordered();
    if (!json_field_string(queue, "queue", arena, &item->queue, err) ||
        !json_field_string(partition, "partition", arena, &item->partition, err))
        return 400;
    int status = push_item_address(r, item, err);
    if (status != 0)
        return status;
    struct attributes attributes = payload_read_attributes(r, trace_id, headers);
    if (!json_field_string(transaction_id, "transactionId", arena, &item->message.transaction_id,
                           err))
        return 400;
    if (item->link == NULL) {
        item->message.payload = payload_seal(w, arena, item->queue, payload.raw, &attributes);
    } else {
        item->link->attributes = attributes;
        item->link->keeps_id = has_id;
        if (item->message.transaction_id.n == 0) /* it gets the source's */
            return 0;
    }
    if (!push_item_identify(arena, item, err))
        return 400;
    if (sink)
        return 0;
    push_key_read(arena, key, headers, item);
    return push_delay_parse(w, arena, delay_seconds, deliver_at, payload.raw.n, item, err);
}
