/* SendMessage and SendMessageBatch: stores the valid entries with one push, and answers. */
#include "worker/sqs/send.h"

#include "wire/json_write.h"
#include "worker/admission/message_rate.h"
#include "worker/items/item_render.h"
#include "worker/sqs/digest.h"
#include "worker/sqs/fifo.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/send_params.h"

/* In the request's arena. */
struct send_call {
    struct sqs_send send;
    struct push_call push;
};

static void send_write_md5(const char *field, const struct sqs_attribute *list, size_t count,
                           struct buf *out)
{
    buf_printf(out, ",\"%s\":\"", field);
    sqs_attributes_write_md5(list, count, out);
    buf_putc(out, '"');
}

static void send_write_result(const struct sqs_batch *batch, size_t i, struct buf *out)
{
    const struct sqs_outgoing *outgoing =
        TABLE_OWNER(batch, const struct sqs_send, batch)->outgoing;
    while (outgoing->entry != &batch->entries[i])
        outgoing++;
    const struct sqs_message *message = &outgoing->message;
    const struct sqs_attribute trace = {SLICE_LITERAL(SQS_TRACE_HEADER), SLICE_LITERAL("String"),
                                        message->trace_header};
    BUF_PUT_LITERAL(out, "\"MessageId\":");
    json_write_string(out, outgoing->message_id);
    BUF_PUT_LITERAL(out, ",\"MD5OfMessageBody\":\"");
    sqs_digest_write(SQS_MD5, message->body, out);
    buf_putc(out, '"');
    if (message->attribute_count > 0)
        send_write_md5("MD5OfMessageAttributes", message->attributes, message->attribute_count,
                       out);
    if (outgoing->has_system_attributes)
        send_write_md5("MD5OfMessageSystemAttributes", &trace, 1, out);
    if (outgoing->sequence.n > 0) {
        BUF_PUT_LITERAL(out, ",\"SequenceNumber\":");
        json_write_string(out, outgoing->sequence);
    }
}

void sqs_send_answer(struct sqs_send *send)
{
    sqs_batch_answer(&send->batch, send_write_result);
}

/* Clients repeat a request that has failed, but not an entry. So a batch fails as a whole if
 * nothing could be stored. */
static void send_pushed(struct push_call *push, enum push_outcome outcome)
{
    struct sqs_send *send = &TABLE_OWNER(push, struct send_call, push)->send;
    if (outcome != PUSH_CALL_SETTLED) {
        push_call_refuse(push, outcome);
        return;
    }
    for (size_t i = 0; i < send->count; i++) {
        struct push_result result = push_call_result(push, i);
        struct sqs_entry *entry = send->outgoing[i].entry;
        if (result.status != PUSH_FAILED)
            continue;
        entry->failed = true;
        (void)sqs_fail(&entry->fault, SQS_SERVICE_UNAVAILABLE, "the message was not stored: %s",
                       result.failure);
    }
    if (push->tally[PUSH_FAILED] == send->count)
        sqs_refuse(send->batch.call, &send->outgoing->entry->fault);
    else
        sqs_send_answer(send);
}

void sqs_send_message(struct sqs_call *call)
{
    struct send_call *state = arena_zarray(request_arena(call->r), 1, sizeof *state);
    struct sqs_send *send = &state->send;
    if (!sqs_send_read(call, send))
        return;
    if (call->queue->ordered && send->count > 0 && send->outgoing->message.group.n == 0)
        sqs_warn(call, "the queue is ordered, with one message in flight for each partition; for a "
                       "standard queue, configure it with profile jobs");
    if (message_rate_refuses(call->w, call->r, send->count))
        return;
    if (send->count == 0) {
        sqs_send_answer(send);
    } else if (call->queue->fifo) {
        sqs_fifo_send(send, sqs_send_answer);
    } else if (push_call_begin(&state->push, call->w, call->r, send_pushed)) {
        state->push.items = send->items;
        state->push.count = send->count;
        push_call_start(&state->push);
    }
}
