/* Checks each entry of a send by SQS's rules, and makes its push item. */
#include "worker/sqs/send_params.h"
#include "worker/access/size_guard.h"

#include "log/spread.h"
#include "wire/json_field.h"
#include "worker/sqs/digest.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/text.h"

enum {
    MAX_ATTRIBUTES = 10,
    MAX_BATCH_BYTES = 1024 * 1024,
    MAX_DELAY_SECONDS = 900,
    MAX_ID_BYTES = 128, /* of a group and of a deduplication id */
};

/* One entry while it is read. */
struct reading {
    struct sqs_call *call;
    struct arena *arena;
    struct sqs_message *message;
    struct sqs_fault *fault; /* InvalidParameterValue, unless a check names another error */
    int64_t delay_seconds;
    size_t bytes; /* as SQS counts them: the body, and each attribute's name, type and value */
    bool has_system_attributes;
    bool fails_batch; /* its fault refuses the whole request */
};

static bool read_body(struct reading *in, struct json_value value)
{
    struct slice *body = &in->message->body;
    struct err *err = &in->fault->err;
    if (value.type == JSON_STRING)
        in->fault->error = SQS_INVALID_MESSAGE_CONTENTS;
    if (!json_field_string(value, "MessageBody", in->arena, body, err) ||
        !sqs_text_check("MessageBody", *body, err))
        return false;
    in->fault->error = SQS_INVALID_PARAMETER_VALUE;
    in->bytes += body->n;
    return body->n > 0 || sqs_fail(in->fault, SQS_MISSING_PARAMETER,
                                   "MessageBody is required, and must not be empty");
}

static bool check_attribute_name(struct slice name, struct err *err)
{
    if (sqs_text_begins(name, "AWS.") || sqs_text_begins(name, "Amazon."))
        return err_set(err, "\"%.*s\": names that begin with AWS. or Amazon. are reserved",
                       INPUT_QUOTE(name));
    if (name.p[0] == '.' || name.p[name.n - 1] == '.' || memmem(name.p, name.n, "..", 2) != NULL)
        return err_set(err, "\"%.*s\": a name must not begin or end with '.', or contain \"..\"",
                       INPUT_QUOTE(name));
    return true;
}

static bool read_attributes(struct reading *in, struct json_value value)
{
    struct sqs_message *message = in->message;
    struct err *err = &in->fault->err;
    if (!json_present(value))
        return true;
    message->attributes = arena_alloc(in->arena, MAX_ATTRIBUTES * sizeof *message->attributes);
    bool valid = sqs_attributes_read(in->arena, value, SQS_ATTRIBUTES_SENT, message->attributes,
                                     MAX_ATTRIBUTES, &message->attribute_count, err);
    for (size_t i = 0; valid && i < message->attribute_count; i++) {
        const struct sqs_attribute *attribute = &message->attributes[i];
        valid = check_attribute_name(attribute->name, err);
        in->bytes += attribute->name.n + attribute->type.n + attribute->value.n;
    }
    return valid || err_prefix(err, "MessageAttributes");
}

static bool read_system_attributes(struct reading *in, struct json_value value)
{
    struct err *err = &in->fault->err;
    struct sqs_attribute trace;
    size_t count = 0;
    if (json_present(value) &&
        !sqs_attributes_read(in->arena, value, SQS_ATTRIBUTES_SENT, &trace, 1, &count, err))
        return err_prefix(err, "MessageSystemAttributes");
    if (count == 0)
        return true;
    if (!slice_is(trace.name, SQS_TRACE_HEADER) || !slice_is(trace.type, "String"))
        return err_set(err, "MessageSystemAttributes may only have " SQS_TRACE_HEADER
                            ", with the DataType String");
    in->message->trace_header = trace.value;
    in->has_system_attributes = true;
    return trace.value.n <= SQS_MAX_MARK_BYTES ||
           err_set(err, SQS_TRACE_HEADER " has %zu bytes, the limit is %d", trace.value.n,
                   SQS_MAX_MARK_BYTES);
}

/* The trace header of each entry that has none. Proxies set it too, so it fails no send. */
static struct slice read_trace_id(struct sqs_call *call)
{
    struct slice id = request_header(call->r, "X-Amzn-Trace-Id");
    if (id.n == 0)
        return id;
    if (id.n <= SQS_MAX_MARK_BYTES && sqs_text_check("", id, NULL))
        return arena_copy(request_arena(call->r), id);
    sqs_warn(call, "X-Amzn-Trace-Id was ignored: it must be text of up to %d bytes",
             SQS_MAX_MARK_BYTES);
    return (struct slice){0};
}

static bool read_id(struct reading *in, const char *field, struct json_value value,
                    struct slice *id)
{
    if (!json_present(value))
        return true;
    if (!json_field_string(value, field, in->arena, id, &in->fault->err))
        return false;
    bool valid = id->n > 0 && id->n <= MAX_ID_BYTES;
    for (size_t i = 0; valid && i < id->n; i++)
        valid = id->p[i] > ' ' && id->p[i] <= '~';
    return valid ||
           err_set(&in->fault->err, "%s must have 1 to %d ASCII letters, digits or punctuation",
                   field, MAX_ID_BYTES);
}

/* An ordered queue delays its messages itself, by the option delayedProcessing. */
static bool read_delay(struct reading *in, struct json_value value)
{
    const struct sqs_queue *queue = in->call->queue;
    in->delay_seconds = queue->ordered ? 0 : queue->delay_seconds;
    return json_field_range(value, "DelaySeconds", 0, MAX_DELAY_SECONDS, &in->delay_seconds,
                            &in->fault->err);
}

static bool check_size(struct reading *in)
{
    int limit = in->call->queue->max_message_bytes;
    return in->bytes <= (size_t)limit ||
           err_set(&in->fault->err,
                   "MessageBody and MessageAttributes have %zu bytes, the queue's "
                   "MaximumMessageSize is %d",
                   in->bytes, limit);
}

static bool check_fifo(struct reading *in)
{
    struct sqs_message *message = in->message;
    struct err *err = &in->fault->err;
    if (!in->call->queue->fifo)
        return message->deduplication_id.n == 0 ||
               err_set(err, "MessageDeduplicationId is valid only for a FIFO queue");
    if (message->group.n == 0)
        return sqs_fail(in->fault, SQS_MISSING_PARAMETER,
                        "MessageGroupId is required for a FIFO queue");
    if (in->delay_seconds > 0)
        return err_set(err, "DelaySeconds must be 0 for a FIFO queue; set the queue's attribute");
    if (message->deduplication_id.n > 0)
        return true;
    in->fails_batch = !in->call->queue->content_deduplication;
    if (in->fails_batch)
        return err_set(err, "MessageDeduplicationId is required, because the queue does not have "
                            "ContentBasedDeduplication");
    struct buf digest = {0};
    sqs_digest_write(SQS_SHA256, message->body, &digest);
    message->deduplication_id = payload_keep(in->arena, &digest);
    return true;
}

static bool read_entry(struct reading *in, const struct sqs_batch *batch, struct sqs_entry *entry)
{
    struct json_value body, delay, attributes, system, group, deduplication_id;
    const struct json_field fields[] = {
        {"MessageBody", &body},
        {"DelaySeconds", &delay},
        {"MessageAttributes", &attributes},
        {"MessageSystemAttributes", &system},
        {"MessageGroupId", &group},
        {"MessageDeduplicationId", &deduplication_id},
    };
    if (!sqs_entry_pick(batch, entry, JSON_FIELDS(fields)))
        return false;
    in->fault->error = SQS_INVALID_PARAMETER_VALUE;
    return read_body(in, body) && read_attributes(in, attributes) && check_size(in) &&
           read_system_attributes(in, system) && read_delay(in, delay) &&
           read_id(in, "MessageGroupId", group, &in->message->group) &&
           read_id(in, "MessageDeduplicationId", deduplication_id,
                   &in->message->deduplication_id) &&
           check_fifo(in);
}

/* The limit for delayed payloads applies to the message as it was sent, not to its escaped form. */
static bool make_item(struct reading *in, struct push_item *item)
{
    struct sqs_call *call = in->call;
    struct err *err = &in->fault->err;
    struct push_delay delay = {.seconds = (double)in->delay_seconds, .payload_bytes = in->bytes};
    struct attributes attributes;
    struct slice payload;
    *item = (struct push_item){.queue = call->queue->name,
                               .partition = SLICE_LITERAL(DEFAULT_PARTITION),
                               .message.id = uuid_v7_ordered()};
    if (call->queue->ordered && in->message->group.n > 0)
        item->partition = in->message->group;
    if (slice_is(item->partition, JOB_PARTITION))
        return err_set(err, "MessageGroupId " JOB_PARTITION " is reserved");
    sqs_message_store(call, in->message, &payload, &attributes);
    return push_item_address(call->r, item, err) == PUSH_VALID &&
           push_item_fill(call->w, call->r, payload, &attributes, item, err) == PUSH_VALID &&
           push_item_delay(call->w, in->arena, delay, item, err) == PUSH_VALID &&
           (queue_list_age(call->w->byte_limited_queues) !=
                LIST_CURRENT || /* the gate checks too */
            size_guard_allows(call->w, item->queue, &item->message, err));
}

bool sqs_send_read(struct sqs_call *call, struct sqs_send *send)
{
    struct arena *arena = request_arena(call->r);
    struct sqs_batch *batch = &send->batch;
    struct sqs_fault fault;
    size_t bytes = 0;
    if (!sqs_batch_read(call, batch))
        return false;
    struct slice trace_id = read_trace_id(call);
    send->count = 0;
    send->outgoing = arena_zarray(arena, batch->count, sizeof *send->outgoing);
    send->items = arena_zarray(arena, batch->count, sizeof *send->items);
    for (struct sqs_entry *entry = batch->entries; entry < batch->entries + batch->count; entry++) {
        struct sqs_outgoing *outgoing = &send->outgoing[send->count];
        struct push_item *item = &send->items[send->count];
        struct reading in = {
            .call = call, .arena = arena, .message = &outgoing->message, .fault = &entry->fault};
        *outgoing = (struct sqs_outgoing){.entry = entry, .message.trace_header = trace_id};
        entry->failed = !read_entry(&in, batch, entry) || !make_item(&in, item);
        if (in.fails_batch && !batch->single) {
            (void)err_prefix(&entry->fault.err, "entry %.*s", SLICE_ARGS(entry->id));
            sqs_refuse(call, &entry->fault);
            return false;
        }
        outgoing->has_system_attributes = in.has_system_attributes;
        outgoing->message_id = item->message.transaction_id;
        send->count += !entry->failed;
        bytes += in.bytes;
    }
    if (batch->single || bytes <= MAX_BATCH_BYTES)
        return true;
    (void)sqs_fail(&fault, SQS_BATCH_REQUEST_TOO_LONG,
                   "the messages in Entries have %zu bytes, the limit is %d", bytes,
                   MAX_BATCH_BYTES);
    sqs_refuse(call, &fault);
    return false;
}
