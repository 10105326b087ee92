/* Selects and writes a received message's id, handle and system attributes. */
#include "worker/sqs/delivery.h"

#include "base/clock.h"
#include "log/job_id.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/sqs/address.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/sequence.h"

enum { MAX_NAMES = 1000 }; /* in one list */

enum system_attribute {
    SENDER,
    SENT_TIME,
    RECEIVE_COUNT,
    FIRST_RECEIVE_TIME,
    SEQUENCE_NUMBER,
    DEDUPLICATION_ID,
    GROUP,
    TRACE_HEADER,
    SOURCE_ARN,
    SYSTEM_ATTRIBUTES,
};

static const char *const system_names[] = {
    [SENDER] = "SenderId",
    [SENT_TIME] = "SentTimestamp",
    [RECEIVE_COUNT] = "ApproximateReceiveCount",
    [FIRST_RECEIVE_TIME] = "ApproximateFirstReceiveTimestamp",
    [SEQUENCE_NUMBER] = "SequenceNumber",
    [DEDUPLICATION_ID] = "MessageDeduplicationId",
    [GROUP] = "MessageGroupId",
    [TRACE_HEADER] = "AWSTraceHeader",
    [SOURCE_ARN] = "DeadLetterQueueSourceArn",
};

static bool names_check(struct json_value names, const char *field, struct err *err)
{
    struct json_value name;
    size_t count;
    if (!json_field_list(names, field, MAX_NAMES, &count, err))
        return false;
    struct json_iter it = json_iterate(names);
    while (json_next(&it, &name))
        if (name.type != JSON_STRING)
            return err_set(err, "%s must hold strings, found %s", field, json_type_name(name.type));
    return true;
}

/* The bits that a name selects. */
static unsigned system_named(struct slice name)
{
    for (unsigned i = 0; i < SYSTEM_ATTRIBUTES; i++)
        if (slice_is(name, system_names[i]))
            return 1u << i;
    return slice_is_any_case(name, "all") || slice_is(name, ".*") ? ~0u : 0;
}

bool sqs_select_system(struct sqs_call *call, struct sqs_selection *selection,
                       struct json_value names, const char *field, struct err *err)
{
    struct json_value element;
    struct slice name = {0};
    if (!json_present(names))
        return true;
    if (!names_check(names, field, err))
        return false;
    struct json_iter it = json_iterate(names);
    while (json_next(&it, &element)) {
        if (!json_field_string(element, field, request_arena(call->r), &name, err))
            return false;
        unsigned named = system_named(name);
        if (named == 0)
            sqs_warn(call, "%s: \"%.*s\" was ignored: messages have no such system attribute",
                     field, INPUT_QUOTE(name));
        selection->system |= named;
    }
    return true;
}

bool sqs_select_message_attributes(struct sqs_selection *selection, struct json_value names,
                                   struct err *err)
{
    selection->message_attribute_names = names;
    return !json_present(names) || names_check(names, "MessageAttributeNames", err);
}

struct sqs_handle sqs_delivery_handle(const struct sqs_received *received)
{
    return (struct sqs_handle){received->partition_id, received->lease, received->offset,
                               received->transaction_id};
}

static bool number_write(struct buf *out, int64_t number)
{
    buf_putc(out, '"');
    buf_put_int(out, number);
    buf_putc(out, '"');
    return true;
}

static bool text_write(struct buf *out, struct slice text)
{
    if (text.n > 0)
        json_write_string(out, text);
    return text.n > 0;
}

/* Appends the value. False: the message has none. */
static bool system_write(const struct sqs_call *call, const struct sqs_received *received,
                         enum system_attribute attribute, struct buf *out)
{
    const struct sqs_message *m = &received->message;
    bool ordered = !job_id_is(&received->partition_id);
    switch (attribute) {
    case SENDER:
        return text_write(out, m->sender.n > 0 ? m->sender : SLICE_LITERAL("000000000000"));
    case SENT_TIME:
        return number_write(out, m->sent_ms > 0 ? m->sent_ms : received->created_us / 1000);
    case RECEIVE_COUNT:
        return number_write(out, m->receives + received->attempt);
    case FIRST_RECEIVE_TIME:
        return number_write(out, clock_wall_us() / 1000);
    case SEQUENCE_NUMBER:
        return ordered && text_write(out, sqs_sequence(request_arena(call->r), received->created_us,
                                                       received->offset));
    case DEDUPLICATION_ID:
        return text_write(out, m->deduplication_id);
    case GROUP:
        return text_write(out, ordered ? received->partition : m->group);
    case TRACE_HEADER:
        return text_write(out, m->trace_header);
    case SOURCE_ARN:
        if (m->source.n > 0)
            sqs_write_arn(m->source, out);
        return m->source.n > 0;
    case SYSTEM_ATTRIBUTES:
        break;
    }
    return false;
}

/* SQS leaves out an empty map. */
static void system_write_all(const struct sqs_call *call, const struct sqs_received *received,
                             unsigned selected, struct buf *out)
{
    bool any = false;
    for (enum system_attribute i = 0; i < SYSTEM_ATTRIBUTES; i++) {
        if ((selected >> i & 1) == 0)
            continue;
        size_t before = out->n;
        buf_put_slice(out, slice_of(any ? ",\"" : ",\"Attributes\":{\""));
        buf_put_slice(out, slice_of(system_names[i]));
        BUF_PUT_LITERAL(out, "\":");
        if (system_write(call, received, i, out))
            any = true;
        else
            out->n = before;
    }
    if (any)
        buf_putc(out, '}');
}

void sqs_delivery_write(const struct sqs_call *call, const struct sqs_received *received,
                        const struct sqs_selection *selection, struct buf *out)
{
    struct sqs_handle handle = sqs_delivery_handle(received);
    BUF_PUT_LITERAL(out, "{\"MessageId\":");
    json_write_string(out, received->transaction_id);
    BUF_PUT_LITERAL(out, ",\"ReceiptHandle\":\"");
    sqs_handle_write(&handle, call->queue->stored, out);
    BUF_PUT_LITERAL(out, "\",");
    sqs_message_write(&received->message, selection->message_attribute_names, out);
    system_write_all(call, received, selection->system, out);
    buf_putc(out, '}');
}
