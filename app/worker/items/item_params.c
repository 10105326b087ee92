/* Reads one JSON item of a push, a transaction or a stream sink. */
#include "worker/items/item_params.h"

#include "log/partition_number.h"
#include "wire/json_field.h"
#include "wire/timestamp.h"
#include "worker/append/push_prepare.h"
#include "worker/core/payload.h"
#include "worker/items/flow_params.h"
#include "worker/items/item_render.h"

void push_key_read(struct arena *arena, struct json_value key, struct json_value headers,
                   struct push_item *item)
{
    struct json_value name, value;
    if (headers.type == JSON_OBJECT)
        for (struct json_iter it = json_iterate(headers); json_next_member(&it, &name, &value);) {
            if (!json_present(value) ||
                !slice_is_any_case(json_prose(name, arena), UNIQUE_KEY_HEADER))
                continue;
            if (!json_present(key))
                key = value;
            else if (!slice_equal(json_prose(key, arena), json_prose(value, arena)))
                input_refuse("header \"" UNIQUE_KEY_HEADER "\" differs from the item's key");
        }
    if (!json_present(key))
        return;
    if ((key.type != JSON_STRING && key.type != JSON_NUMBER) || slice_is(key.raw, "\"\"")) {
        input_refuse("uniqueKey must be a string that is not empty, found %.*s",
                     INPUT_QUOTE(key.raw));
        return;
    }
    push_item_set_key(arena, json_prose(key, arena), item);
}

/* Forms and templates send an empty string for a field that is not set. */
static bool delay_is_given(struct json_value v)
{
    return json_present(v) && !slice_is(v.raw, "\"\"");
}

/* The zero values of time types are 1970 or earlier, so *deliver_us is not positive for them. */
static bool delay_read_time(struct arena *arena, struct json_value deliver_at, int64_t *deliver_us,
                            struct err *err)
{
    struct slice text;
    double number;
    if (json_field_number(deliver_at, "deliverAt", arena, &number, err) && number <= 0)
        return true;
    return json_field_time(deliver_at, "deliverAt", arena, &text, err) &&
           timestamp_parse(text, "deliverAt", deliver_us, err);
}

static int item_delay(const struct worker *w, struct arena *arena, struct json_value delay_seconds,
                      struct json_value deliver_at, struct push_delay delay, struct push_item *item,
                      struct err *err)
{
    if ((delay_is_given(delay_seconds) &&
         !json_field_number(delay_seconds, "delaySeconds", arena, &delay.seconds, err)) ||
        (delay_is_given(deliver_at) && !delay_read_time(arena, deliver_at, &delay.deliver_us, err)))
        return 400;
    return push_fault_status(push_item_delay(w, arena, delay, item, err));
}

/* The largest whole number that every JSON library reads exactly. */
static const int64_t MAX_EXPECTED_OFFSET = (INT64_C(1) << 53) - 1;

static bool condition_read_partition_id(struct arena *arena, struct json_value value,
                                        const char *name, struct push_condition *stated,
                                        struct err *err)
{
    if (!json_present(value))
        return true;
    if (!stated->applies)
        return err_set(err, "%s needs an expectedOffset in the same item", name);
    struct uuid *id = arena_alloc(arena, sizeof *id);
    if (value.type != JSON_STRING || !partition_id_read(json_prose(value, arena), id))
        return err_set(err, "%s must be a UUID, as a fetch or pop gives it", name);
    if (stated->partition_id != NULL && !uuid_equal(id, stated->partition_id))
        return err_set(err, "partitionId and expectedPartitionId differ; send only one");
    stated->partition_id = id;
    return true;
}

static bool condition_read_previous(struct arena *arena, struct json_value value,
                                    struct push_condition *stated, struct err *err)
{
    if (!json_present(value))
        return true;
    if (!stated->applies)
        return err_set(err, "previousTs needs an expectedOffset in the same item");
    if (stated->offset == 0)
        return err_set(err, "previousTs has no record before offset 0 to check; leave it out");
    struct slice text = {0};
    int64_t *previous_us = arena_alloc(arena, sizeof *previous_us);
    stated->previous_us = previous_us;
    return json_field_text(value, "previousTs", arena, &text, err) &&
           timestamp_parse(text, "previousTs", previous_us, err);
}

bool push_condition_read(struct arena *arena, const struct push_condition_members *members,
                         struct push_item *item, struct err *err)
{
    struct push_condition *stated = &item->stated;
    stated->applies = json_present(members->expected_offset);
    if (stated->applies && !json_field_range(members->expected_offset, "expectedOffset", 0,
                                             MAX_EXPECTED_OFFSET, &stated->offset, err))
        return false;
    if (!condition_read_partition_id(arena, members->expected_id, "expectedPartitionId", stated,
                                     err) ||
        !condition_read_partition_id(arena, members->partition_id, "partitionId", stated, err) ||
        !condition_read_previous(arena, members->previous_ts, stated, err))
        return false;
    return !stated->applies || item->timer == NULL ||
           err_set(err, "expectedOffset cannot be combined with delaySeconds, deliverAt or flow");
}

/* Whether the item is a message as a read gave it, whose partitionId only tells where it was. The
 * feed gives a position, and the other reads with a partitionId give createdAt. */
static bool item_is_forwarded(struct json_iter at)
{
    struct json_value object, created_at, position, ts;
    const struct json_field marks[] = {
        {"createdAt", &created_at}, {"position", &position}, {"ts", &ts}};
    return json_next(&at, &object) && json_pick(object, JSON_FIELDS(marks), NULL) &&
           (json_present(created_at) || (json_present(position) && json_present(ts)));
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
        input_ignore("%s", err->text);
    return has_payload ? 0 : status;
}

int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                    enum push_origin origin, const struct uuid *source, struct push_item *item,
                    struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value queue, partition, payload, data, id, transaction_id, trace_id, headers, link;
    struct json_value delay_seconds, deliver_at, key, flow;
    struct push_condition_members condition;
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
        {"flow", &flow},
        {"expectedOffset", &condition.expected_offset},
        {"partitionId", &condition.partition_id},
        {"previousTs", &condition.previous_ts},
        {"expectedPartitionId", &condition.expected_id},
        {"data", &data},
        {"type", NULL}};
    size_t count = origin == PUSH_TRANSACTION ? 16 : sink ? 9 : 14;
    const struct json_iter start = *at;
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
    int status = push_fault_status(push_item_address(r, item, err));
    if (status != 0)
        return status;
    struct attributes attributes = sink ? payload_read_attributes(r, trace_id, headers)
                                        : payload_read_push_attributes(r, trace_id, headers);
    if (!json_field_string(transaction_id, "transactionId", arena, &item->message.transaction_id,
                           err))
        return 400;
    if (item->link != NULL) {
        item->link->attributes = attributes;
        item->link->keeps_id = has_id;
        if (item->message.transaction_id.n == 0) /* it gets the source's */
            return 0;
        return push_fault_status(push_item_identify(arena, item, err));
    }
    status = push_fault_status(push_item_fill(w, r, payload.raw, &attributes, item, err));
    if (status != 0 || sink)
        return status;
    push_key_read(arena, key, headers, item);
    struct push_delay delay = {.payload_bytes = payload.raw.n};
    if (json_present(flow))
        status = flow_parse(r, flow, item, &delay.flow, err);
    if (status == 0)
        status = item_delay(w, arena, delay_seconds, deliver_at, delay, item, err);
    if (json_present(condition.partition_id) && !json_present(condition.expected_offset) &&
        item_is_forwarded(start))
        condition.partition_id = (struct json_value){.type = JSON_ABSENT};
    if (status == 0 && !push_condition_read(arena, &condition, item, err))
        return 400;
    return status;
}
