/* Writes the outcome of a push as an HTTP answer. */
#include "worker/push/push_render.h"

#include "fcgi/request_input.h"
#include "wire/json_write.h"
#include "worker/access/key_guard.h"
#include "worker/access/size_guard.h"
#include "worker/access/task_guard.h"
#include "worker/admission/admission.h"
#include "worker/append/push_prepare.h"
#include "worker/core/decline.h"
#include "worker/core/observe.h"
#include "worker/core/refusal.h"
#include "worker/push/flow_params.h"

void push_write_offset(struct buf *out, const struct push_item *item)
{
    const struct push_item *original = push_item_original(item);
    if (!original->logged)
        return;
    BUF_PUT_LITERAL(out, ",\"offset\":");
    buf_put_int(out, original->offset);
    if (!original->condition.applies || original->stamp.created_us == 0)
        return;
    BUF_PUT_LITERAL(out, ",\"ts\":");
    json_write_time(out, original->stamp.created_us);
    BUF_PUT_LITERAL(out, ",\"partitionId\":");
    json_write_uuid(out, &original->stamp.partition_id);
}

static void push_write_item(struct buf *out, const struct push_call *push, size_t index)
{
    static const char *const words[] = {[PUSH_QUEUED] = "queued",
                                        [PUSH_DUPLICATE] = "duplicate",
                                        [PUSH_BUFFERED] = "buffered",
                                        [PUSH_FAILED] = "failed"};
    struct push_result result = push_call_result(push, index);
    BUF_PUT_LITERAL(out, "{\"index\":");
    buf_put_int(out, (int64_t)index);
    BUF_PUT_LITERAL(out, ",\"message_id\":");
    json_write_uuid(out, &result.message->id);
    BUF_PUT_LITERAL(out, ",\"transaction_id\":");
    json_write_string(out, result.message->transaction_id);
    BUF_PUT_LITERAL(out, ",\"queueName\":");
    json_write_string(out, scope_plain_name(push->items[index].queue));
    BUF_PUT_LITERAL(out, ",\"status\":\"");
    buf_put_slice(out, slice_of(words[result.status]));
    buf_putc(out, '"');
    push_write_offset(out, &push->items[index]);
    flow_write_echo(out, &push->items[index]);
    if (result.status == PUSH_FAILED) {
        BUF_PUT_LITERAL(out, ",\"error\":");
        json_write_string(out, slice_of(result.failure));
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

static void push_write_items(struct buf *out, const struct push_call *push)
{
    buf_reserve(out, push->count * 208);
    buf_putc(out, '[');
    for (size_t i = 0; i < push->count; i++) {
        if (i > 0)
            buf_putc(out, ',');
        push_write_item(out, push, i);
    }
    buf_putc(out, ']');
}

static void push_answer_results(const struct push_call *push, bool counts_only)
{
    struct buf body = {0};
    if (counts_only)
        push_write_counts(&body, push->count, push->tally);
    else
        push_write_items(&body, push);
    if (push->tally[PUSH_DUPLICATE] > 0)
        flow_warn_duplicates(push->r, push->items, push->count);
    bool failed = push->tally[PUSH_FAILED] > 0, only_keys_taken = push->failure[0] == '\0';
    int status = push->maintenance && failed && !only_keys_taken ? 500 : 201;
    if (failed)
        observe_failure(push->r, status,
                        slice_of(only_keys_taken ? PUSH_KEY_TAKEN : push->failure));
    request_answer(push->r, status, NULL, (struct slice){0}, &body);
}

static void push_answer_unknown(struct request *r)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"error\":\"timeout\",\"code\":\"timeout\"}");
    request_answer(r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

static void push_answer_spool_off(const struct push_call *push)
{
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"%s; %s\",\"code\":\"spool_off\"}", push->spool_bar,
               push->tally[PUSH_QUEUED] > 0 ? "some items were stored" : "nothing was stored");
    request_answer(push->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

static void push_answer_delays_failed(const struct push_call *push)
{
    const struct pg_outcome *outcome = push->delays.outcome;
    if (outcome->status == PG_REFUSED && !push->delays.unsettled &&
        strcmp(outcome->sqlstate, "22023") == 0) {
        request_answer_error(push->r, 400, "bad body: %s", outcome->text);
        return;
    }
    struct refusal refusal;
    refusal_from_outcome(&refusal, "timers", outcome, push->delays.unsettled);
    refusal_answer(push->r, &refusal);
}

static void push_answer_misplaced(const struct push_call *push)
{
    struct err err;
    const struct push_item *item = push_conditions_misplaced(push->items, push->count, &err);
    request_answer_error(push->r, 400, "bad body: items[%td]: %s", item - push->items, err.text);
}

void push_conflict_write(const struct push_conflict *conflict, struct buf *out)
{
    const struct push_item *item = push_conflict_item(conflict);
    BUF_PUT_LITERAL(out, ",\"queue\":");
    json_write_string(out, scope_plain_name(item->queue));
    BUF_PUT_LITERAL(out, ",\"partition\":");
    json_write_string(out, item->partition);
    BUF_PUT_LITERAL(out, ",\"expectedOffset\":");
    buf_put_int(out, item->condition.offset);
    if (push_conflict_replaced(conflict) != NULL) {
        BUF_PUT_LITERAL(out, ",\"expectedPartitionId\":");
        json_write_uuid(out, item->condition.partition_id);
    } else if (push_conflict_outdated(conflict) != NULL) {
        BUF_PUT_LITERAL(out, ",\"previousTs\":");
        json_write_time(out, *item->condition.previous_us);
    } else {
        BUF_PUT_LITERAL(out, ",\"nextOffset\":");
        buf_put_int(out, conflict->next);
    }
}

static void push_answer_conflict(const struct push_call *push)
{
    const struct push_conflict *conflict = push->refusal.conflict;
    ptrdiff_t index = push_conflict_item(conflict) - push->items;
    struct buf body = {0};
    struct err text;
    push_conflict_text(conflict, &text);
    buf_printf(&body, "{\"error\":\"items[%td]: %s\",\"code\":\"%s\",\"index\":%td", index,
               text.text, push_conflict_code(conflict), index);
    push_conflict_write(conflict, &body);
    buf_putc(&body, '}');
    request_answer(push->r, 409, NULL, (struct slice){0}, &body);
}

void push_refusal_answer(const struct push_refusal *refusal, struct request *r)
{
    if (refusal->why == PUSH_JAMMED) {
        admission_set_reason(r, REFUSED_BACKLOG);
        request_answer_overloaded(r);
        return;
    }
    if (refusal->why == PUSH_LEFT)
        admission_set_reason(r, REFUSED_CLIENT_LEFT);
    struct buf body = {0};
    struct err text;
    int status = 503;
    push_refusal_text(refusal, &text);
    BUF_PUT_LITERAL(&body, "{\"error\":");
    json_write_string(&body, slice_of(text.text));
    if (refusal->why == PUSH_NO_ROOM) {
        status = push_refusal_can_fit(refusal) ? 429 : 413;
        BUF_PUT_LITERAL(&body, ",\"code\":\"queue_full\",\"queue\":");
        json_write_string(&body, refusal->queue);
    } else {
        BUF_PUT_LITERAL(&body, ",\"code\":\"timeout\"");
    }
    buf_putc(&body, '}');
    if (status != 413)
        request_add_header(r, "Retry-After", slice_of("1"));
    request_answer(r, status, NULL, (struct slice){0}, &body);
}

void push_render(const struct push_call *push, enum push_outcome outcome, bool counts_only)
{
    switch (outcome) {
    case PUSH_CALL_SETTLED:
        if (push->lacks_spool)
            push_answer_spool_off(push);
        else
            push_answer_results(push, counts_only);
        break;
    case PUSH_CALL_SPOOL_OFF:
        push_answer_spool_off(push);
        break;
    case PUSH_CALL_DECLINED:
        decline_answer(push->w, push->r);
        break;
    case PUSH_CALL_REFUSED:
        if (push->refusal.why == PUSH_CONFLICT)
            push_answer_conflict(push);
        else
            push_refusal_answer(&push->refusal, push->r);
        break;
    case PUSH_CALL_MISPLACED:
        push_answer_misplaced(push);
        break;
    case PUSH_CALL_KEY_MISPLACED:
        request_input_refuse(push->r, KEYS_MISPLACED_TEXT);
        break;
    case PUSH_CALL_STORAGE_FULL:
        storage_answer_full(push->r);
        break;
    case PUSH_CALL_UNFIT:
        (void)!push_items_refuse(push->w, push->r, push->items, push->count);
        break;
    case PUSH_CALL_NO_QUEUE:
        task_guard_answer(push->r);
        break;
    case PUSH_CALL_DELAYS_FAILED:
        push_answer_delays_failed(push);
        break;
    case PUSH_CALL_UNKNOWN:
        push_answer_unknown(push->r);
        break;
    }
}

bool push_items_refuse(const struct worker *w, struct request *r, const struct push_item *items,
                       size_t count)
{
    const struct push_item *item = push_items_keyless(w, r, items, count);
    if (item != NULL) {
        key_guard_answer(r, item->queue);
        return true;
    }
    item = push_items_oversized(w, items, count);
    return item != NULL && size_guard_refuses(w, r, item->queue, &item->message);
}
