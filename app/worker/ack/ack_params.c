/* Reads the body of an ack request into a typed call. */
#include "worker/ack/ack_params.h"

#include "log/job_id.h"
#include "log/partition_number.h"
#include "wire/json_field.h"

enum ack_status ack_status_of(struct json_value v, struct slice text)
{
    static const char *const completed[] = {"completed", "success", "acked", "ok"};
    if (!json_present(v))
        return ACK_COMPLETED;
    for (size_t i = 0; i < sizeof completed / sizeof *completed; i++)
        if (slice_is(text, completed[i]))
            return ACK_COMPLETED;
    if (slice_is(text, "retry"))
        return ACK_RETRY;
    if (slice_is(text, "dlq"))
        return ACK_DLQ;
    if (!slice_is(text, "failed"))
        input_ignore("status \"%.*s\" is not completed, failed, retry or dlq, and counts as failed",
                     INPUT_QUOTE(text));
    return ACK_FAILED;
}

void ack_delay_read(struct json_value v, struct arena *arena, struct ack_item *item)
{
    struct err err;
    double seconds = 0;
    item->delay_ms = -1;
    if (!json_present(v))
        return;
    if (json_field_number(v, "delaySeconds", arena, &seconds, &err))
        ack_item_set_delay(item, seconds);
    else
        input_refuse("%s", err.text);
}

void ack_result_read(struct worker *w, struct json_value v, bool is_job, struct arena *arena,
                     struct ack_item *item)
{
    if (json_present(v))
        ack_item_set_result(item, w, arena, is_job, v.raw);
}

void ack_offset_read(struct json_value v, int64_t job, struct ack_item *item)
{
    struct err err;
    if (!json_present(v))
        return;
    if (!json_field_range(v, "offset", 0, INT64_MAX, &item->named_offset, &err))
        input_refuse("%s", err.text);
    else if (job < 0)
        item->names_offset = true;
    else if (item->named_offset != job)
        input_refuse("offset must be that of the job that partitionId names, or be left out");
}

void ack_unstarted_read(struct json_value v, struct ack_item *item)
{
    struct err err;
    if (!json_present(v))
        return;
    if (!json_field_bool(v, "unstarted", &item->unstarted, &err))
        input_refuse("%s", err.text);
    if (item->unstarted && item->status != ACK_RETRY)
        input_refuse("unstarted needs the status retry");
    if (item->unstarted && item->reason.n > 0)
        input_refuse("error cannot be combined with unstarted, which keeps the last error");
}

struct ack_fields {
    struct json_value transaction_id, partition_id, status, lease_id, reason, delay, result;
    struct json_value unstarted, offset, group;
};

/* Walks the acks of a request. Those of one batch name one partition, whose id is parsed once. */
struct ack_reader {
    struct json_iter at;
    bool single;
    struct slice partition; /* the last one, as it was sent */
    struct uuid partition_id;
    bool has_partition;
};

static void ack_partition_read(struct ack_reader *reader, struct slice text, struct ack_item *item)
{
    if (!slice_equal(text, reader->partition)) {
        reader->partition = text;
        reader->has_partition = partition_id_read(text, &reader->partition_id);
    }
    item->lacks_partition = !reader->has_partition;
    item->partition_id = reader->has_partition ? reader->partition_id : (struct uuid){};
}

static bool ack_item_read(const struct ack_call *call, struct ack_item *item,
                          struct ack_reader *reader, struct err *err)
{
    bool single = reader->single;
    struct json_value v;
    struct ack_fields f;
    const struct json_field fields[] = {{"transactionId", &f.transaction_id},
                                        {"partitionId", &f.partition_id},
                                        {"offset", &f.offset},
                                        {"status", &f.status},
                                        {"leaseId", &f.lease_id},
                                        {"error", &f.reason},
                                        {"delaySeconds", &f.delay},
                                        {"result", &f.result},
                                        {"unstarted", &f.unstarted},
                                        {"consumerGroup", &f.group},
                                        {"answer", NULL}};
    /* Only a single ack has the last one beside the other fields. */
    size_t count = sizeof fields / sizeof *fields - (single ? 0 : 1);
    struct slice partition = {0}, status = {0};
    struct arena *arena = request_arena(call->r);
    item->transaction_id = item->lease_id = SLICE_LITERAL("");
    if (*reader->at.p != '{' && json_next(&reader->at, &v))
        return err_set(err, "must be an object, found %s", json_type_name(v.type));
    if (!json_field_next_pick(&reader->at, fields, count, err) ||
        !json_field_string(f.transaction_id, "transactionId", arena, &item->transaction_id, err) ||
        !json_field_string(f.partition_id, "partitionId", arena, &partition, err) ||
        !json_field_string(f.status, "status", arena, &status, err) ||
        !json_field_string(f.lease_id, "leaseId", arena, &item->lease_id, err))
        return false;
    if (!single && json_present(f.group) &&
        !slice_equal(json_prose(f.group, arena), call->consumer_group)) {
        if (slice_is(call->consumer_group, QUEUE_MODE_GROUP))
            input_refuse("consumerGroup applies to all acks; send it beside acknowledgments");
        else
            input_ignore("an ack's consumerGroup was ignored; that of the call applies");
    }
    json_field_prose(f.reason, arena, &item->reason);
    ack_partition_read(reader, partition, item);
    item->status = ack_status_of(f.status, status);
    ack_delay_read(f.delay, arena, item);
    ack_unstarted_read(f.unstarted, item);
    ack_offset_read(f.offset, job_id_offset(&item->partition_id), item);
    ack_result_read(call->w, f.result, job_id_offset(&item->partition_id) >= 0, arena, item);
    return true;
}

static int ack_list_read(struct ack_call *call, const struct json_document *body,
                         struct json_value list, struct err *err)
{
    if (list.type != JSON_ARRAY) {
        (void)err_set(err, "acknowledgments must be an array, found %s", json_type_name(list.type));
        return 400;
    }
    call->count = json_length(body, list);
    if (call->count > ACK_MAX_ITEMS) {
        (void)err_set(err, "acknowledgments has %zu elements, the limit is %d", call->count,
                      ACK_MAX_ITEMS);
        return 413;
    }
    call->items = arena_zarray(request_arena(call->r), call->count, sizeof *call->items);
    struct ack_reader reader = {.at = json_iterate(list)};
    for (size_t i = 0; i < call->count; i++) {
        if (ack_item_read(call, &call->items[i], &reader, err))
            continue;
        if (call->count > 1)
            (void)err_prefix(err, "acknowledgments[%zu]", i);
        return 400;
    }
    return 0;
}

int ack_params_read(struct ack_call *call, bool batch, struct ack_params *params, struct err *err)
{
    struct arena *arena = request_arena(call->r);
    struct json_document body;
    struct json_value group, answer, list = {0}, next = {0};
    const struct json_field fields[] = {{"consumerGroup", &group},
                                        {"answer", &answer},
                                        {"acknowledgments", batch ? &list : NULL},
                                        {"next", batch ? &next : NULL}};
    call->consumer_group = SLICE_LITERAL(QUEUE_MODE_GROUP);
    struct slice text = request_body(call->r);
    bool picked = batch ? json_field_batch(text, JSON_FIELDS(fields), &body, err)
                        : json_field_document(text, &body.root, err) &&
                              json_field_peek(body.root, JSON_FIELDS(fields), err);
    if (!picked || !json_field_string(group, "consumerGroup", arena, &call->consumer_group, err))
        return 400;
    params->counts_only =
        answer.type == JSON_STRING && slice_is(json_prose(answer, arena), "counts");
    if (json_present(answer) && !params->counts_only)
        input_refuse("answer must be \"counts\", or be left out");
    int status = name_check_consumer("consumerGroup", call->consumer_group, err);
    if (status != 0)
        return status;
    if (!batch) {
        call->count = 1;
        call->items = arena_zarray(arena, 1, sizeof *call->items);
        struct ack_reader reader = {.at = json_at(body.root), .single = true};
        return ack_item_read(call, call->items, &reader, err) ? 0 : 400;
    }
    status = ack_list_read(call, &body, list, err);
    if (next.type == JSON_OBJECT)
        params->next = next;
    else if (status == 0 && json_present(next))
        input_refuse("next must be an object with queue, found %s", json_type_name(next.type));
    return status;
}
