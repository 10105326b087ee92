/* Reads the delay of an item, and stores the delayed items of a push in one statement. */
#include "worker/push/push_delay.h"

#include "base/clock.h"
#include "base/logger.h"
#include "pg/result.h"
#include "wire/json_field.h"
#include "wire/timestamp.h"
#include "worker/access/key_guard.h"

enum { US_PER_S = 1000000 };

PG_STATEMENT(delay_statement, "push_delayed",
             "select status, txn"
             " from queen.log_timers_apply_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, null)"
             " order by ordinal",
             TIMER_PARAM_TYPES);
enum { DELAY_STATUS, DELAY_FIRST_ID };

/* In the request's arena. */
struct delay_call {
    struct pg_call pg;
    struct push_request *push;
    struct timer_ops ops;
    void (*next)(struct push_request *push);
};

static bool delay_read_time(struct arena *arena, struct json_value deliver_at, int64_t *deliver_us,
                            double *seconds, struct err *err)
{
    struct slice text;
    if (!json_field_time(deliver_at, "deliverAt", arena, &text, err) ||
        !timestamp_parse(text, "deliverAt", deliver_us, err))
        return false;
    *seconds = (double)(*deliver_us - clock_wall_us()) / US_PER_S;
    return true;
}

static int delay_check(const struct settings *s, const char *field, double seconds,
                       size_t payload_bytes, const struct push_item *item, struct err *err)
{
    if (seconds > (double)s->timers_max_horizon_s) {
        (void)err_set(err, "%s: the limit is %lld s from now", field,
                      (long long)s->timers_max_horizon_s);
        return 400;
    }
    if (payload_bytes > (size_t)s->timers_max_payload_bytes) {
        (void)err_set(err, "the payload of a delayed item has %zu bytes, the limit is %lld",
                      payload_bytes, (long long)s->timers_max_payload_bytes);
        return 413;
    }
    return name_check("the transactionId of a delayed item", item->message.transaction_id, err);
}

/* A time that has passed still makes a timer, so that a late repeat of the item is a duplicate. */
int push_delay_parse(const struct worker *w, struct arena *arena, struct json_value delay_seconds,
                     struct json_value deliver_at, size_t payload_bytes, struct push_item *item,
                     struct err *err)
{
    bool absolute = json_present(deliver_at);
    int64_t deliver_us = 0;
    double seconds = 0;
    if (absolute && json_present(delay_seconds)) {
        (void)err_set(err, "give delaySeconds or deliverAt, not both");
        return 400;
    }
    if (absolute ? !delay_read_time(arena, deliver_at, &deliver_us, &seconds, err)
                 : !json_field_number(delay_seconds, "delaySeconds", arena, &seconds, err))
        return 400;
    if (!absolute && !(seconds < 0 || seconds > 0))
        return 0;
    int status = delay_check(&w->settings, absolute ? "deliverAt" : "delaySeconds", seconds,
                             payload_bytes, item, err);
    if (status != 0)
        return status;
    item->status = PUSH_DELAYED;
    item->timer = arena_alloc(arena, sizeof *item->timer);
    *item->timer = (struct timer_op){.name = SLICE_LITERAL("push"),
                                     .queue = item->queue,
                                     .key = item->message.transaction_id,
                                     .partition = item->partition,
                                     .txn = item->message.transaction_id,
                                     .delay_us = seconds > 0 ? (int64_t)(seconds * US_PER_S) : 0,
                                     .deliver_us = deliver_us,
                                     .message_id = item->message.id,
                                     .hash = item->message.hash,
                                     .payload = item->message.payload};
    return 0;
}

void push_delays_collect(struct arena *arena, const struct push_item *items, size_t count,
                         struct timer_ops *ops)
{
    for (size_t i = 0; i < count; i++)
        ops->pushed += push_item_is_delayed(&items[i]);
    if (ops->pushed == 0)
        return;
    struct timer_op *list = arena_zarray(arena, ops->count + ops->pushed, sizeof *list);
    for (size_t i = 0; i < ops->count; i++)
        list[i] = ops->list[i];
    for (size_t i = 0; i < count; i++)
        if (push_item_is_delayed(&items[i]))
            list[ops->count++] = *items[i].timer;
    ops->list = list;
}

static void delay_build(struct pg_job *job, struct pg_params *params)
{
    struct delay_call *call = TABLE_OWNER(job, struct delay_call, pg.job);
    timer_ops_bind(call->push->w, &call->ops, params);
}

static void delay_settle(struct push_item *item, const PGresult *r, int row)
{
    struct slice status = pg_get_bytes(r, row, DELAY_STATUS);
    if (slice_is(status, "duplicate")) {
        item->status = PUSH_DUPLICATE;
        item->message.id = pg_get_uuid(r, row, DELAY_FIRST_ID);
    } else {
        item->status = slice_is(status, "scheduled") ? PUSH_QUEUED : PUSH_FAILED;
    }
}

static void delay_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct delay_call *call = TABLE_OWNER(job, struct delay_call, pg.job);
    struct push_request *push = call->push;
    if (outcome->status != PG_DONE) {
        struct refusal refusal;
        if (storage_failed(push->w, push->r, &call->pg, outcome))
            return;
        refusal_from_outcome(&refusal, "timers", outcome, call->pg.unsettled);
        refusal_answer(push->r, &refusal);
        return;
    }
    if ((size_t)PQntuples(outcome->result) != call->ops.count)
        die("log_timers_apply_v1 gave %d results for %zu items", PQntuples(outcome->result),
            call->ops.count);
    int row = 0;
    for (size_t i = 0; i < push->count; i++)
        if (push_item_is_delayed(&push->items[i]))
            delay_settle(&push->items[i], outcome->result, row++);
    timer_ops_tell_keeper(push->w, &call->ops);
    call->next(push);
}

void push_delays_store(struct push_request *push, void (*next)(struct push_request *push))
{
    struct worker *w = push->w;
    struct timer_ops ops = {0};
    push_delays_collect(request_arena(push->r), push->items, push->count, &ops);
    if (ops.count == 0) {
        next(push);
        return;
    }
    struct delay_call *call = arena_alloc(request_arena(push->r), sizeof *call);
    *call = (struct delay_call){.push = push, .ops = ops, .next = next};
    pg_call_init(&call->pg, w->loop, w->transaction_lane, push->deadline_ms);
    if (key_guard_can_decide(w))
        pg_call_run(&call->pg, &delay_statement, delay_build, delay_done);
    else
        delay_done(&call->pg.job,
                   &(struct pg_outcome){.status = PG_NOT_SENT, .text = KEY_GUARD_TIMEOUT_TEXT});
}
