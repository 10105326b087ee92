/* Writes where an item is stored, and why items were refused. */
#include "worker/items/item_render.h"

#include "fcgi/request_input.h"
#include "wire/json_write.h"
#include "worker/access/key_guard.h"
#include "worker/access/size_guard.h"
#include "worker/access/task_guard.h"
#include "worker/admission/admission.h"
#include "worker/append/push_prepare.h"
#include "worker/core/decline.h"
#include "worker/core/refusal.h"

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

void push_call_refuse(const struct push_call *push, enum push_outcome outcome)
{
    switch (outcome) {
    case PUSH_CALL_SETTLED:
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
