/* The answer to a push, sent when its last item is settled. */
#include "worker/push/push_types.h"

#include "wire/json_write.h"
#include "worker/core/observe.h"
#include "worker/push/push_delay.h"

static void push_write_item(struct buf *out, size_t index, const struct push_item *item,
                            const char *failure)
{
    static const char *const words[] = {[PUSH_QUEUED] = "queued",
                                        [PUSH_DUPLICATE] = "duplicate",
                                        [PUSH_BUFFERED] = "buffered",
                                        [PUSH_FAILED] = "failed"};
    /* A repeat inside the request reports its leader's message, whoever won. */
    const struct push_item *id = item->leader != NULL ? item->leader : item;
    enum push_status status =
        item->leader != NULL && id->status == PUSH_QUEUED ? PUSH_DUPLICATE : id->status;
    BUF_PUT_LITERAL(out, "{\"index\":");
    buf_put_int(out, (int64_t)index);
    BUF_PUT_LITERAL(out, ",\"message_id\":");
    json_write_uuid(out, &id->message.id);
    BUF_PUT_LITERAL(out, ",\"transaction_id\":");
    json_write_string(out, id->message.transaction_id);
    BUF_PUT_LITERAL(out, ",\"queueName\":");
    json_write_string(out, scope_plain_name(item->queue));
    BUF_PUT_LITERAL(out, ",\"status\":\"");
    buf_put_slice(out, slice_of(words[status]));
    buf_putc(out, '"');
    if (status == PUSH_FAILED) {
        BUF_PUT_LITERAL(out, ",\"error\":");
        json_write_string(out, slice_of(id->timer != NULL ? PUSH_KEY_TAKEN : failure));
    }
    buf_putc(out, '}');
}

/* A buffered message is durable too, so it counts as queued. */
static void push_write_counts(struct buf *out, size_t count, const size_t *tally)
{
    buf_printf(out, "{\"count\":%zu,\"queued\":%zu,\"duplicate\":%zu,\"error\":%zu}", count,
               tally[PUSH_QUEUED] + tally[PUSH_BUFFERED], tally[PUSH_DUPLICATE],
               tally[PUSH_FAILED]);
}

static void push_write_items(struct buf *out, const struct push_request *push)
{
    buf_reserve(out, push->count * 192);
    buf_putc(out, '[');
    for (size_t i = 0; i < push->count; i++) {
        if (i > 0)
            buf_putc(out, ',');
        push_write_item(out, i, &push->items[i], push->failure);
    }
    buf_putc(out, ']');
}

void push_answer(struct push_request *push)
{
    struct buf body = {0};
    size_t tally[PUSH_UNKNOWN + 1] = {0};
    for (size_t i = 0; i < push->count; i++) {
        const struct push_item *item = &push->items[i];
        tally[item->leader == NULL                  ? item->status
              : item->leader->status == PUSH_QUEUED ? PUSH_DUPLICATE
                                                    : item->leader->status]++;
    }
    if (push->refusal.why != PUSH_NOT_REFUSED &&
        tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] + tally[PUSH_UNKNOWN] == 0) {
        push_refusal_answer(&push->refusal, push->r);
        return;
    }
    if (push->rest != NULL) {
        push->rest(push);
        return;
    }
    if (push->recheck != NULL && push->recheck(push))
        return;
    WORKER_COUNT(push->w, push_messages, tally[PUSH_QUEUED]);
    WORKER_COUNT(push->w, push_duplicates, tally[PUSH_DUPLICATE]);
    WORKER_COUNT(push->w, push_buffered, tally[PUSH_BUFFERED]);
    WORKER_COUNT(push->w, push_failed, tally[PUSH_FAILED]);
    if (tally[PUSH_UNKNOWN] > 0) {
        /* The deadline passed with the outcome unknown. */
        BUF_PUT_LITERAL(&body, "{\"error\":\"timeout\",\"code\":\"timeout\"}");
        request_answer(push->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
        return;
    }
    /* 507 says that nothing was stored. A push that is stored in part gets its items' results. */
    if (tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] == 0 &&
        strcmp(push->failure, STORAGE_FULL) == 0) {
        storage_answer_full(push->r);
        return;
    }
    if (push->counts_only)
        push_write_counts(&body, push->count, tally);
    else
        push_write_items(&body, push);
    bool only_keys_taken = push->failure[0] == '\0';
    int status = push->maintenance && tally[PUSH_FAILED] > 0 && !only_keys_taken ? 500 : 201;
    if (tally[PUSH_FAILED] > 0)
        observe_failure(push->r, status,
                        slice_of(only_keys_taken ? PUSH_KEY_TAKEN : push->failure));
    request_answer(push->r, status, NULL, (struct slice){0}, &body);
}

void push_item_settle(struct push_item *item, enum push_status status)
{
    struct push_request *push = item->request;
    item->status = status;
    push->turned_back |= status == PUSH_PENDING;
    if (--push->unsettled > 0)
        return;
    if (push->turned_back) {
        push->turned_back = false;
        push->again(push);
    } else {
        push_answer(push);
    }
}
