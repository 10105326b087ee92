/* Checks the delay of an item, and stores the delayed items of a push in one statement. */
#include "worker/append/push_steps.h"

#include "base/clock.h"
#include "base/logger.h"
#include "fcgi/request_input.h"
#include "log/spread.h"
#include "pg/result.h"
#include "wire/input.h"
#include "worker/access/key_guard.h"

#include <stdio.h>

static constexpr int US_PER_S = 1000000;

PG_STATEMENT(delay_statement, "push_delayed",
             "select " STORE_COLUMNS ", timer_status, txn, postpones"
             " from queen.log_push_delayed_v1($1, $2, $3, $5,"
             " p_timer_ops => $6, p_timer_queues => $7, p_timer_keys => $8,"
             " p_timer_partitions => $9, p_timer_delays_us => $10, p_timer_txns => $11,"
             " p_timer_ids => $12, p_timer_hashes => $13, p_timer_blobs => $14,"
             " p_new_ids => $15, p_timer_flows => $16::jsonb)",
             STORE_TYPES, TIMER_PARAM_TYPES, PG_BOOL, PG_TEXT);
enum { DELAY_STATUS = STORE_COLUMN_COUNT, DELAY_FIRST_ID, DELAY_POSTPONES };

/* In the request's arena. */
struct delay_call {
    struct pg_call pg;
    const struct push_call *push;
    push_delays_done *done;
    struct timer_ops ops;
    struct store_segment *probes;
    size_t probe_count;
    bool new_ids; /* the broker made every transaction id, so the probes have no rows */
};

static enum push_fault delay_check(const struct settings *s, const char *field, double seconds,
                                   size_t payload_bytes, const struct push_item *item,
                                   struct err *err)
{
    if (seconds > (double)s->timers_max_horizon_s) {
        (void)err_set(err, "%s: the limit is %lld s from now", field,
                      (long long)s->timers_max_horizon_s);
        return PUSH_INVALID;
    }
    if (payload_bytes > (size_t)s->timers_max_payload_bytes) {
        (void)err_set(err, "the payload of a delayed item has %zu bytes, the limit is %lld",
                      payload_bytes, (long long)s->timers_max_payload_bytes);
        return PUSH_TOO_LARGE;
    }
    return push_name_fault(
        name_check("the transactionId of a delayed item", item->message.transaction_id, err));
}

/* A time that has passed still makes a timer if the item fits one, so that it follows the timers
 * that are due. */
enum push_fault push_item_delay(const struct worker *w, struct arena *arena,
                                struct push_delay delay, struct push_item *item, struct err *err)
{
    int64_t deliver_us = delay.deliver_us;
    double seconds = delay.seconds;
    bool absolute = deliver_us > 0;
    if (absolute && seconds > 0) {
        (void)err_set(err, "give delaySeconds or deliverAt, not both");
        return PUSH_INVALID;
    }
    if (absolute)
        seconds = (double)(deliver_us - clock_wall_us()) / US_PER_S;
    else if (seconds <= 0 && delay.flow.n == 0)
        return PUSH_VALID;
    enum push_fault fault = delay_check(&w->settings, absolute ? "deliverAt" : "delaySeconds",
                                        seconds, delay.payload_bytes, item, err);
    if (fault != PUSH_VALID && delay.flow.n > 0)
        (void)err_prefix(err, "a job with a flow has the limits of a delayed item");
    if (fault != PUSH_VALID)
        return seconds > 0 || delay.flow.n > 0 ? fault : PUSH_VALID;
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
                                     .payload = item->message.payload,
                                     .flow = delay.flow};
    return PUSH_VALID;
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

void push_postponed_warn(const struct push_postponed *postponed, struct request *r)
{
    char more[40] = "";
    if (postponed->count == 0)
        return;
    if (postponed->count > 1)
        (void)snprintf(more, sizeof more, " (and %zu more)", postponed->count - 1);
    request_warn(r,
                 "transactionId \"%.*s\"%s was delivered already, and is stored again as a "
                 "postponement; the queue option postponeByPush=false makes it a duplicate",
                 INPUT_QUOTE(postponed->first->txn), more);
}

static void delay_build(struct pg_job *job, struct pg_params *params)
{
    struct delay_call *call = TABLE_OWNER(job, struct delay_call, pg.job);
    struct worker *w = call->push->w;
    struct uuid request_id = uuid_v7();
    store_bind(push_store(w), call->probes, call->probe_count, &request_id, false, params);
    timer_ops_bind(w, &call->ops, params);
    pg_param_bool(params, call->new_ids);
    timer_ops_bind_flows(&call->ops, params);
}

/* False: the item repeats a message of the log, and stays PUSH_DELAYED until its id is read. */
static bool delay_decide(struct push_item *item, const PGresult *r, int row)
{
    struct slice status = pg_get_bytes(r, row, DELAY_STATUS);
    if (slice_is(status, "duplicate")) {
        item->status = PUSH_DUPLICATE;
        item->message.id = pg_get_uuid(r, row, DELAY_FIRST_ID);
    } else if (!slice_is(status, "logged")) {
        item->status = PUSH_QUEUED;
    }
    return item->status != PUSH_DELAYED;
}

/* Tells the dedup index of a probe's row, and settles the items that repeat a message there. */
static void delay_probed(const struct delay_call *call, const PGresult *r, int row)
{
    struct worker *w = call->push->w;
    const struct store_segment *probe = &call->probes[store_row_segment(r, row, call->probe_count)];
    struct uuid partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID);
    size_t count = store_row_duplicates(r, row);
    struct push_originals *originals = NULL;
    (void)store_note_row(push_store(w), probe, r, row);
    for (size_t i = 0; i < count; i++) {
        struct push_item *item =
            push_segment_item(probe, (size_t)pg_array_int(r, row, STORE_DUP_INDEX, i));
        int64_t offset = pg_array_int(r, row, STORE_DUP_OFFSET, i);
        if (item != NULL && item->status == PUSH_DUPLICATE) /* of a timer that may have fired */
            push_item_locate(item, offset);
        if (item == NULL || item->status != PUSH_DELAYED)
            continue;
        if (originals == NULL)
            originals = push_originals_new(w, &partition_id, count);
        push_originals_add(originals, item, offset);
    }
    if (originals != NULL)
        push_originals_read(originals);
}

static void delay_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct delay_call *call = TABLE_OWNER(job, struct delay_call, pg.job);
    const struct push_call *push = call->push;
    struct push_delays_result result = {.unsettled = call->pg.unsettled};
    if (outcome->status != PG_DONE) {
        result.failure = outcome;
        call->done(push->machine, result);
        return;
    }
    size_t probe_rows = call->new_ids ? 0 : call->probe_count;
    if ((size_t)PQntuples(outcome->result) != probe_rows + call->ops.count)
        die("log_push_delayed_v1 gave %d results for %zu probes and %zu items",
            PQntuples(outcome->result), probe_rows, call->ops.count);
    int row = (int)probe_rows;
    struct push_postponed postponed = {0};
    for (struct push_item *item = push->items; item < push->items + push->count; item++) {
        if (!push_item_is_delayed(item))
            continue;
        if (pg_get_bool(outcome->result, row, DELAY_POSTPONES))
            push_postponed_add(&postponed, item->timer);
        result.decided += delay_decide(item, outcome->result, row++);
    }
    push_postponed_warn(&postponed, push->r);
    timer_ops_tell_keeper(push->w, &call->ops);
    for (row = 0; row < (int)probe_rows; row++)
        delay_probed(call, outcome->result, row);
    call->done(push->machine, result);
}

/* Without a transactionId, an item takes the id that the broker has just made for its message. */
static bool delay_ids_are_new(const struct timer_ops *ops)
{
    for (size_t i = 0; i < ops->count; i++) {
        char id[UUID_TEXT_SIZE];
        uuid_format(&ops->list[i].message_id, id);
        if (!slice_equal(ops->list[i].txn, (struct slice){id, sizeof id}))
            return false;
    }
    return true;
}

const struct pg_outcome *push_delays_check_flows(const struct push_call *push)
{
    for (const struct push_item *item = push->items; item < push->items + push->count; item++) {
        if (item->timer == NULL || item->timer->flow.n == 0 ||
            slice_is(item->partition, JOB_PARTITION) || !key_guard_can_decide(push->w, push->r))
            continue;
        struct err why;
        struct slice queue = scope_plain_name(item->queue);
        (void)err_set(&why, "flow needs a job queue, and \"%.*s\" is none", INPUT_QUOTE(queue));
        struct pg_outcome *outcome = arena_alloc(request_arena(push->r), sizeof *outcome);
        *outcome = (struct pg_outcome){.status = PG_REFUSED, .sqlstate = "22023"};
        outcome->text = arena_cstr(request_arena(push->r), slice_of(why.text));
        return outcome;
    }
    return NULL;
}

void push_delays_store(const struct push_call *push, struct timer_ops ops, push_delays_done *done)
{
    struct worker *w = push->w;
    struct arena *arena = request_arena(push->r);
    struct delay_call *call = arena_alloc(arena, sizeof *call);
    *call = (struct delay_call){
        .push = push, .done = done, .ops = ops, .new_ids = delay_ids_are_new(&ops)};
    call->probes = push_items_probes(arena, push->items, push->count, &call->probe_count);
    pg_call_init(&call->pg, w->loop, w->transaction_lane, push->deadline_ms);
    if (key_guard_can_decide(w, push->r))
        pg_call_run(&call->pg, &delay_statement, delay_build, delay_done);
    else
        delay_done(&call->pg.job,
                   &(struct pg_outcome){.status = PG_NOT_SENT, .text = KEY_GUARD_TIMEOUT_TEXT});
}
