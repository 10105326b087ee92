/* The order of the steps of a push: the gate, unique keys, then delayed and other items. */
#include "worker/push/push_call.h"

#include "worker/admission/admission.h"
#include "worker/push/push_condition.h"
#include "worker/push/push_delay.h"
#include "worker/push/push_key.h"
#include "worker/push/push_limit.h"
#include "worker/push/push_settle.h"
#include "worker/push/push_spool.h"
#include "worker/push/push_task.h"
#include "worker/push/push_whole.h"

/* Items are not counted first: that would be one more walk over the body. */
static void push_grow(struct push_call *push)
{
    push->room = push->count == 0 ? 8 : 2 * push->count;
    struct push_item *items = arena_zarray(request_arena(push->r), push->room, sizeof *items);
    if (push->count > 0)
        memcpy(items, push->items, push->count * sizeof *items);
    push->items = items;
}

struct push_item *push_call_add(struct push_call *push)
{
    if (push->count >= push->room)
        push_grow(push);
    return &push->items[push->count++];
}

/* All items count as unsettled before the first group is handed over, since a group may settle at
 * once, and the last one end the request. */
static void push_submit(struct push_call *push)
{
    struct worker *w = push->w;
    size_t count = push->group_count;
    const struct push_group *groups = push->groups;
    for (size_t i = 0; i < count; i++)
        push->unsettled += groups[i].count;
    if (push->spools) {
        push_spool_pending(push);
        return;
    }
    for (size_t i = 0; i < count; i++)
        push_fusion_add(w, &groups[i]);
}

static void push_arrange(struct push_call *push)
{
    struct arena *arena = request_arena(push->r);
    push_items_spread(push->w, push->r, push->items, push->count);
    push_items_mark_repeats(arena, push->items, push->count);
    push->groups = push_items_group(arena, push->items, push->count, &push->group_count);
}

static void push_store_groups(struct push_call *push)
{
    push->rest = NULL;
    if (push->group_count == 0)
        push_continue(push);
    else
        push_submit(push);
}

static void push_store_delays(struct push_call *push)
{
    push->rest = NULL;
    if (!push_delays_store(push))
        push_continue(push);
}

/* The delayed items depend on the conditions of the others too. */
static void push_store_delays_if_met(struct push_call *push)
{
    if (push->tally[PUSH_FAILED] + push->tally[PUSH_UNKNOWN] > 0)
        for (struct push_item *item = push->items; item < push->items + push->count; item++)
            if (item->status == PUSH_DELAYED) {
                item->status = PUSH_FAILED;
                item->timer = NULL;
            }
    push_store_delays(push);
}

static void push_store_conditional(struct push_call *push)
{
    struct err err;
    if (push_conditions_misplaced(push->items, push->count, &err) != NULL) {
        push->done(push, PUSH_CALL_MISPLACED);
    } else if (push->spools) {
        push->refusal.why = PUSH_UNCHECKED;
        push->done(push, PUSH_CALL_REFUSED);
    } else if (!push_delays_refuse_flows(push)) {
        push->rest = push_store_delays_if_met;
        push_whole_add(push);
    }
}

/* What can be refused goes first, so that a refusal is whole. With conditions or maxSize those are
 * the ordinary items, and otherwise the delayed ones, which cannot be spooled. The fusion stores a
 * call whole only if it is one segment. */
static void push_store_items(struct push_call *push)
{
    struct push_demand demand = {.groups = push->groups, .group_count = push->group_count};
    push->conditional = push_conditions_derive(request_arena(push->r), push->items, push->count);
    if (push->conditional) {
        push_store_conditional(push);
    } else if (push_room_limited(push->w, &demand) != NULL) {
        if (push_delays_refuse_flows(push))
            return;
        push->rest = push_store_delays;
        push->limited = push->group_count == 1 && push->groups->bytes < SEGMENT_FUSE_BYTES &&
                        !push->spools && pg_lane_connected(push->w->push_lane) &&
                        !push_limit_is_busy(push->w->push_limiter, push->groups->queue);
        if (push->limited)
            push_submit(push);
        else
            push_whole_add(push);
    } else {
        push->limited = false;
        push->rest = push_store_groups;
        if (!push_delays_store(push))
            push_store_groups(push);
    }
}

static void push_claim_keys(struct push_call *push);

/* An item that has turned out to repeat an older message cannot stand for others of its key. They
 * claim again, and after a few such rounds they are all stored. */
static bool push_recheck_keys(struct push_call *push)
{
    push->recheck = NULL;
    if (!push_keys_release(push->items, push->count, PUSH_DUPLICATE))
        return false;
    push_arrange(push);
    push_claim_keys(push);
    return true;
}

static void push_keys_claimed(void *owner)
{
    struct push_call *push = owner;
    push->key_claims++;
    push->recheck = push_recheck_keys;
    push_arrange(push);
    push_store_items(push);
}

static void push_claim_keys(struct push_call *push)
{
    enum { MOST_CLAIMS = 4 };
    const struct push_keys keys = {.w = push->w,
                                   .r = push->r,
                                   .items = push->items,
                                   .count = push->count,
                                   .deadline_ms = push->deadline_ms,
                                   .again = push->key_claims > 0,
                                   .done = push_keys_claimed,
                                   .owner = push};
    if (push->spools || push->key_claims == MOST_CLAIMS || !push_keys_claim(&keys))
        push_store_items(push);
}

static void push_task_checked(struct push_call *push)
{
    push_arrange(push);
    push_claim_keys(push);
}

static void push_gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct push_call *push = TABLE_OWNER(gate, struct push_call, gate);
    if (gate->unspread)
        push_arrange(push);
    const struct push_item *keyless =
        push_items_keyless(push->w, push->r, push->items, push->count);
    if (keyless != NULL) {
        push->keyless = keyless->queue;
        push->done(push, PUSH_CALL_KEY_MISSING);
        return;
    }
    push->maintenance = result == GATE_MAINTENANCE;
    push->spools = result != GATE_OPEN;
    if (push->spools && push->group_count > 0 && !push->w->settings.spool)
        push->done(push, PUSH_CALL_SPOOL_OFF);
    else if (push_task_is_in_doubt(push))
        push_task_check(push, push_task_checked);
    else
        push_claim_keys(push);
}

/* A push waits this long for the drain, and then joins the spool. It must be well above the
 * keeper's polling interval, or steady load would keep the spool from emptying. */
enum { DRAIN_WAIT_MS = 2000 };

static void push_follow_spool(struct push_call *push)
{
    struct worker *w = push->w;
    int64_t wait_ms =
        pg_lane_connected(w->push_lane) ? DRAIN_WAIT_MS : w->settings.push_spool_after_ms;
    uint64_t until_ms = loop_now_ms(w->loop) + (uint64_t)wait_ms;
    if (until_ms > push->deadline_ms)
        until_ms = push->deadline_ms;
    for (size_t i = 0; i < push->group_count; i++)
        push_gate_add(&push->gate, w, push->groups[i].queue, push->groups[i].partition);
    for (size_t i = 0; i < push->count; i++)
        push->gate.needs_database |= push->items[i].timer != NULL;
    push->gate.stores = true; /* delayed items are in no group */
    push_gate_wait(&push->gate, w, push->r, until_ms, push_gate_done);
}

bool push_call_begin(struct push_call *push, struct worker *w, struct request *r,
                     void (*done)(struct push_call *push, enum push_outcome outcome))
{
    *push = (struct push_call){.w = w,
                               .r = r,
                               .done = done,
                               .again = push_whole_add,
                               .deadline_ms = admission_deadline_ms(r)};
    if (!admission_dispatched_before(r))
        WORKER_COUNT(w, push_requests, 1);
    if (!storage_is_full(w, r))
        return true;
    done(push, PUSH_CALL_STORAGE_FULL);
    return false;
}

void push_call_start(struct push_call *push)
{
    for (size_t i = 0; i < push->count; i++)
        push->items[i].request = push;
    if (push->count == 0) {
        push_continue(push);
        return;
    }
    push_arrange(push);
    push_follow_spool(push);
}
