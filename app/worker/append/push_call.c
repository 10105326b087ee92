/* The life of a push. Every change of a call's state is in this file, and push_resume() has the
 * order of the steps. A step that has nothing to do is passed at once. A call is one request's
 * push, and an item is one of its messages.
 *
 *                                                     .-> STORING_DELAYS -.
 *   NEW -> AT_GATE -> CHECKING_TASK -> CLAIMING_KEYS -+                   +-> STORING_REST -> done
 *                                            ^        '-> STORING_WHOLE --'        |
 *                                            '-------------------------------------'
 *                                              the holder of a key was a duplicate
 *
 * States
 *
 *   NEW             The caller adds items. At the start they get their partitions, repeats among
 *                   them are marked, and the others are grouped by partition.
 *   AT_GATE         It waits until the spooled messages of its partitions are in the log, and the
 *                   worker knows which queues are encrypted or spread (push_gate.h). If that takes
 *                   too long, or push maintenance is on, the call is bound for the spool.
 *   CHECKING_TASK   SQL looks up the queue of a task, if the worker is in doubt (push_task.h).
 *   CLAIMING_KEYS   SQL claims the unique keys (push_key.h). An item whose key is held becomes a
 *                   duplicate of the holder.
 *   STORING_DELAYS  One statement stores the delayed items as timers (push_delay.h).
 *   STORING_WHOLE   With a condition or a queue with maxSize, the other items go first instead, and
 *                   are stored or refused together (push_whole.h).
 *   STORING_REST    Whichever of the two kinds is left is stored. After the delays, those are the
 *                   ordinary items, which share segments and commits with other calls in the fusion
 *                   (push_fusion.h).
 *
 * While PostgreSQL is away, items without a delay or condition go to the spool (push_spool.h).
 * A storing step gives each item a status, and the last item resumes the call (push_settle.h).
 * A step that meets a refusal of the whole call may end it instead.
 *
 * Items are tried again in these cases, all within the request's deadline:
 *
 * - In STORING_WHOLE, a small call for one partition with maxSize tries the fusion first. If that
 *   cannot store the items, it turns them back, and they go to push_whole.h. This happens once.
 * - Items that miss their expectedOffset turn out to be stored there already. They become
 *   duplicates, and the others go to push_whole.h again, so each round has fewer.
 * - The item that holds a key for others is itself a duplicate. Those others claim again, in at
 *   most MOST_CLAIMS rounds. */
#include "worker/append/push_call.h"

#include "worker/admission/admission.h"
#include "worker/append/push_condition.h"
#include "worker/append/push_delay.h"
#include "worker/append/push_key.h"
#include "worker/append/push_limit.h"
#include "worker/append/push_spool.h"
#include "worker/append/push_task.h"
#include "worker/append/push_whole.h"
#include "worker/core/decline.h"

enum {
    /* A push waits this long for the drain, and then joins the spool. It must be well above the
     * keeper's polling interval, or steady load would keep the spool from emptying. */
    DRAIN_WAIT_MS = 2000,
    MOST_CLAIMS = 4,
};

static void push_resume(struct push_call *push);

/* Items are not counted first: that would be one more walk over the body. */
struct push_item *push_call_add(struct push_call *push)
{
    push->items = arena_grow(request_arena(push->r), push->items, push->count, sizeof *push->items);
    return &push->items[push->count++];
}

static void push_arrange(struct push_call *push)
{
    struct arena *arena = request_arena(push->r);
    push_items_spread(push->w, push->r, push->items, push->count);
    push_items_mark_repeats(arena, push->items, push->count);
    push->groups = push_items_group(arena, push->items, push->count, &push->group_count);
}

/* Before storing */

static void on_gate_passed(struct push_gate *gate, enum push_gate_result result)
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
    if (push_items_oversized(push->w, push->items, push->count) != NULL) {
        push->done(push, PUSH_CALL_OVERSIZED);
        return;
    }
    push->maintenance = result == GATE_MAINTENANCE;
    push->spools = result != GATE_OPEN;
    if (!push->spools || push->group_count == 0 || push_spool_admits(push))
        push_resume(push);
    else if (push->may_decline && decline_is_due(push->w, push->r))
        push->done(push, PUSH_CALL_DECLINED);
    else
        push->done(push, PUSH_CALL_SPOOL_OFF);
}

static void push_wait_at_gate(struct push_call *push)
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
    push->state = PUSH_AT_GATE;
    push_gate_wait(&push->gate, w, push->r, until_ms, on_gate_passed);
}

static void push_check_task(struct push_call *push)
{
    push->state = PUSH_CHECKING_TASK;
    push_task_check(push);
}

static void on_keys_claimed(void *owner)
{
    struct push_call *push = owner;
    push->key_claims++;
    push->has_claimed = true;
    push_arrange(push);
    push_resume(push);
}

static void push_claim_keys(struct push_call *push)
{
    const struct push_keys keys = {.w = push->w,
                                   .r = push->r,
                                   .items = push->items,
                                   .count = push->count,
                                   .deadline_ms = push->deadline_ms,
                                   .again = push->key_claims > 0,
                                   .spools = push->spools,
                                   .done = on_keys_claimed,
                                   .owner = push};
    push->state = PUSH_CLAIMING_KEYS;
    push->has_claimed = false;
    if (push->key_claims == MOST_CLAIMS || !push_keys_claim(&keys))
        push_resume(push);
}

/* Storing */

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

static void push_store_groups(struct push_call *push)
{
    push->state = PUSH_STORING_REST;
    if (push->group_count == 0)
        push_resume(push);
    else
        push_submit(push);
}

/* The delayed items depend on the conditions of the others too. */
static void push_store_delays_last(struct push_call *push)
{
    if (push->conditional && push->tally[PUSH_FAILED] + push->tally[PUSH_UNKNOWN] > 0)
        for (struct push_item *item = push->items; item < push->items + push->count; item++)
            if (item->status == PUSH_DELAYED) {
                item->status = PUSH_FAILED;
                item->timer = NULL;
            }
    push->state = PUSH_STORING_REST;
    if (!push_delays_store(push))
        push_resume(push);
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
        push->state = PUSH_STORING_WHOLE;
        push_whole_add(push);
    }
}

/* The fusion stores a call whole only if it is one segment. */
static void push_store_limited(struct push_call *push)
{
    if (push_delays_refuse_flows(push))
        return;
    push->state = PUSH_STORING_WHOLE;
    push->limited = push->group_count == 1 && push->groups->bytes < SEGMENT_FUSE_BYTES &&
                    !push->spools && pg_lane_connected(push->w->push_lane) &&
                    !push_limit_is_busy(push->w->push_limiter, push->groups->queue);
    if (push->limited)
        push_submit(push);
    else
        push_whole_add(push);
}

/* What can be refused goes first, so that a refusal is whole. With conditions or maxSize those are
 * the ordinary items, and otherwise the delayed ones, which cannot be spooled. */
static void push_store_first(struct push_call *push)
{
    struct push_demand demand = {.groups = push->groups, .group_count = push->group_count};
    push->conditional = push_conditions_derive(request_arena(push->r), push->items, push->count);
    if (push->conditional) {
        push_store_conditional(push);
    } else if (push_room_limited(push->w, &demand) != NULL) {
        push_store_limited(push);
    } else {
        push->state = PUSH_STORING_DELAYS;
        push->limited = false;
        if (!push_delays_store(push))
            push_store_groups(push);
    }
}

/* After storing */

/* Counts the results of a storing step. False: the call has ended, or the step goes on with the
 * items that were turned back or withheld. */
static bool push_review(struct push_call *push)
{
    size_t *tally = push->tally;
    if (push->turned_back) {
        push->turned_back = false;
        push_whole_add(push);
        return false;
    }
    memset(push->tally, 0, sizeof push->tally);
    for (size_t i = 0; i < push->count; i++)
        tally[push_call_result(push, i).status]++;
    bool none_stored = tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] + tally[PUSH_UNKNOWN] == 0;
    if (push->withholds && none_stored)
        push->done(push, PUSH_CALL_DECLINED);
    else if (push->withholds)
        push_spool_withheld(push);
    else if (push->refusal.why != PUSH_NOT_REFUSED && none_stored)
        push->done(push, PUSH_CALL_REFUSED);
    else if (push->lacks_spool && none_stored)
        push->done(push, PUSH_CALL_SPOOL_OFF);
    else
        return true;
    return false;
}

static void push_end(struct push_call *push)
{
    const size_t *tally = push->tally;
    WORKER_COUNT(push->w, push_messages, tally[PUSH_QUEUED]);
    WORKER_COUNT(push->w, push_duplicates, tally[PUSH_DUPLICATE]);
    WORKER_COUNT(push->w, push_buffered, tally[PUSH_BUFFERED]);
    WORKER_COUNT(push->w, push_failed, tally[PUSH_FAILED]);
    if (tally[PUSH_UNKNOWN] > 0)
        push->done(push, PUSH_CALL_UNKNOWN);
    else if (tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] == 0 &&
             strcmp(push->failure, STORAGE_FULL) == 0)
        push->done(push, PUSH_CALL_STORAGE_FULL);
    else
        push->done(push, PUSH_CALL_SETTLED);
}

/* The state machine */

/* The step of the call's state has ended. Starts the next one. */
static void push_resume(struct push_call *push)
{
    switch (push->state) {
    case PUSH_NEW:
        push_arrange(push);
        push_wait_at_gate(push);
        break;
    case PUSH_AT_GATE:
        if (push_task_is_in_doubt(push))
            push_check_task(push);
        else
            push_claim_keys(push);
        break;
    case PUSH_CHECKING_TASK:
        push_arrange(push);
        push_claim_keys(push);
        break;
    case PUSH_CLAIMING_KEYS:
        push_store_first(push);
        break;
    case PUSH_STORING_DELAYS:
        if (push_review(push))
            push_store_groups(push);
        break;
    case PUSH_STORING_WHOLE:
        if (push_review(push))
            push_store_delays_last(push);
        break;
    case PUSH_STORING_REST:
        if (!push_review(push))
            break;
        if (push->has_claimed && push_keys_release(push->items, push->count, PUSH_DUPLICATE)) {
            push_arrange(push);
            push_claim_keys(push);
        } else {
            push_end(push);
        }
        break;
    }
}

bool push_call_begin(struct push_call *push, struct worker *w, struct request *r,
                     void (*done)(struct push_call *push, enum push_outcome outcome))
{
    *push = (struct push_call){.w = w,
                               .r = r,
                               .done = done,
                               .resume = push_resume,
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
    if (push->count == 0)
        push_end(push);
    else
        push_resume(push);
}
