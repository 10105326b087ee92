/* The answer to an ack request. */
#include "worker/ack/ack.h"

#include "wire/json_write.h"
#include "worker/core/observe.h"

static void ack_write_item(struct buf *out, size_t index, const struct ack_item *item)
{
    BUF_PUT_LITERAL(out, "{\"index\":");
    buf_put_int(out, (int64_t)index);
    BUF_PUT_LITERAL(out, ",\"transactionId\":");
    json_write_string(out, item->transaction_id);
    BUF_PUT_LITERAL(out, ",\"success\":");
    json_write_bool(out, item->success);
    BUF_PUT_LITERAL(out, ",\"error\":");
    if (item->error.p == NULL)
        BUF_PUT_LITERAL(out, "null");
    else
        json_write_string(out, item->error);
    BUF_PUT_LITERAL(out, ",\"leaseReleased\":");
    json_write_bool(out, item->lease_released);
    BUF_PUT_LITERAL(out, ",\"dlq\":");
    json_write_bool(out, item->dlq);
    BUF_PUT_LITERAL(out, ",\"noop\":");
    json_write_bool(out, item->noop);
    if (item->group->conflated >= 0 && item == item->group->items[0]) {
        BUF_PUT_LITERAL(out, ",\"conflated\":");
        buf_put_int(out, item->group->conflated);
    }
    buf_putc(out, '}');
}

/* Logs the first refused item only: the items of a batch tend to fail for one reason. */
static void ack_log_refusal(const struct ack_request *ack)
{
    for (const struct ack_item *item = ack->items; item < ack->items + ack->count; item++) {
        if (item->success)
            continue;
        struct uuid id = ack_item_partition(item);
        struct observed_message message = {&id, ack->consumer_group, item->transaction_id,
                                           item->error};
        observe_message(ack->w, ack->r, "ack refused", message);
        return;
    }
}

/* The end of a job frees something only if SQL has named its queue. */
static bool ack_has_released(const struct ack_request *ack)
{
    for (const struct ack_item *item = ack->items; item < ack->items + ack->count; item++)
        if (item->lease_released && (!item->group->jobs || item->group->queue != 0))
            return true;
    return false;
}

static void ack_send(const struct ack_request *ack, int status, struct buf *body)
{
    if (ack->pop != NULL)
        pop_next_finish(ack->pop, status, body, ack_has_released(ack));
    else
        request_answer(ack->r, status, NULL, (struct slice){0}, body);
}

static void ack_answer_counts(const struct ack_request *ack)
{
    struct buf body = {0};
    struct slice error = {0};
    size_t failed = 0;
    for (size_t i = 0; i < ack->count; i++)
        if (!ack->items[i].success && failed++ == 0)
            error = ack->items[i].error;
    WORKER_COUNT(ack->w, ack_failed, failed);
    buf_printf(&body, "{\"count\":%zu,\"success\":%zu,\"failed\":%zu,\"error\":", ack->count,
               ack->count - failed, failed);
    if (failed == 0)
        BUF_PUT_LITERAL(&body, "null");
    else
        json_write_string(&body, error);
    buf_putc(&body, '}');
    ack_send(ack, 200, &body);
}

void ack_answer(const struct ack_request *ack)
{
    struct buf body = {0};
    if (ack->unknown) {
        BUF_PUT_LITERAL(&body, "{\"error\":\"outcome_unknown: the ack may or may not have applied; "
                               "send it again\",\"code\":\"outcome_unknown\"}");
        request_add_header(ack->r, "Retry-After", SLICE_LITERAL("1"));
        ack_send(ack, 503, &body);
        return;
    }
    WORKER_COUNT(ack->w, ack_items, ack->count);
    ack_log_refusal(ack);
    if (ack->counts_only) {
        ack_answer_counts(ack);
        return;
    }
    buf_reserve(&body, ack->count * 192 + 2);
    buf_putc(&body, '[');
    for (size_t i = 0; i < ack->count; i++) {
        if (i > 0)
            buf_putc(&body, ',');
        WORKER_COUNT(ack->w, ack_failed, !ack->items[i].success);
        ack_write_item(&body, i, &ack->items[i]);
    }
    buf_putc(&body, ']');
    ack_send(ack, 200, &body);
}
