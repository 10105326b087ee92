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
 *                   worker knows which queues are encrypted or spread (push_gate.c). If that takes
 *                   too long, or push maintenance is on, the call is bound for the spool.
 *   CHECKING_TASK   SQL looks up the queue of a task, if the worker is in doubt (push_task.c).
 *   CLAIMING_KEYS   SQL claims the unique keys (push_key.c). An item whose key is held becomes a
 *                   duplicate of the holder.
 *   STORING_DELAYS  One statement stores the delayed items as timers (push_delay.c).
 *   STORING_WHOLE   With a condition or a queue with maxSize, the other items go first instead, and
 *                   are stored or refused together (push_whole.c).
 *   STORING_REST    Whichever of the two kinds is left is stored. After the delays, those are the
 *                   ordinary items, which share segments and commits with other calls in the fusion
 *                   (push_fusion.c).
 *
 * While PostgreSQL is away, items without a delay or condition go to the spool (push_spool.c).
 *
 * A step reports an outcome to a callback of this file (push_steps.h). Only this file acts on it,
 * and only push_finish() ends a call. A storing step ends when its last item is settled. README.md
 * says when items are tried again. */
#include "worker/append/push_call.h"

#include "worker/admission/admission.h"
#include "worker/append/push_steps.h"
#include "worker/core/decline.h"

#include <stdio.h>

enum {
    /* A push waits this long for the drain, and then joins the spool. It must be well above the
     * keeper's polling interval, or steady load would keep the spool from emptying. */
    DRAIN_WAIT_MS = 2000,
    MOST_CLAIMS = 4,
};

enum push_state {
    PUSH_NEW,
    PUSH_AT_GATE,
    PUSH_CHECKING_TASK,
    PUSH_CLAIMING_KEYS,
    PUSH_STORING_DELAYS,
    PUSH_STORING_WHOLE,
    PUSH_STORING_REST,
};

/* What no step can see of a call. In the request's arena. */
struct push_machine {
    struct push_call *push;
    void (*done)(struct push_call *push, enum push_outcome outcome);
    enum push_state state;
    struct push_group *groups;
    size_t group_count;
    struct push_gate gate;
    size_t unsettled;    /* items that the storing step has not reported yet */
    unsigned key_claims; /* how often its keys were claimed */
    bool has_claimed;    /* the keys of the items that it is storing were claimed */
    bool conditional;    /* an item that it is storing has a condition */
    bool turned_back; /* the fusion, or a repeat of a conditional append, has left items pending */
    bool withholds;   /* an item is withheld from the spool */
    bool knows_bar;   /* spool_bar is decided */
};

static void push_resume(struct push_machine *m);

static void push_finish(struct push_machine *m, enum push_outcome outcome)
{
    m->done(m->push, outcome);
}

/* The first answer holds for the whole call. Only a call that needs the spool pays for it. */
static bool on_spool_needed(struct push_machine *m)
{
    if (!m->knows_bar)
        m->push->spool_bar = push_spool_bar(m->push);
    m->knows_bar = true;
    return m->push->spool_bar == nullptr;
}

static void push_arrange(struct push_machine *m)
{
    struct push_call *push = m->push;
    struct arena *arena = request_arena(push->r);
    push_items_spread(push->w, push->r, push->items, push->count);
    push_items_mark_repeats(arena, push->items, push->count);
    m->groups = push_items_group(arena, push->items, push->count, &m->group_count);
}

/* Before storing */

static void on_gate_passed(struct push_gate *gate, enum push_gate_result result)
{
    struct push_machine *m = TABLE_OWNER(gate, struct push_machine, gate);
    struct push_call *push = m->push;
    if (gate->unspread)
        push_arrange(m);
    if (push_items_keyless(push->w, push->r, push->items, push->count) != NULL ||
        push_items_oversized(push->w, push->items, push->count) != NULL) {
        push_finish(m, PUSH_CALL_UNFIT);
        return;
    }
    push->maintenance = result == GATE_MAINTENANCE;
    push->spools = result != GATE_OPEN;
    if (!push->spools || m->group_count == 0 || push_spool_admits(push))
        push_resume(m);
    else if (push->may_decline && decline_is_due(push->w, push->r))
        push_finish(m, PUSH_CALL_DECLINED);
    else
        push_finish(m, PUSH_CALL_SPOOL_OFF);
}

static void push_wait_at_gate(struct push_machine *m)
{
    const struct push_call *push = m->push;
    struct worker *w = push->w;
    int64_t wait_ms =
        pg_lane_connected(w->push_lane) ? DRAIN_WAIT_MS : w->settings.push_spool_after_ms;
    uint64_t until_ms = loop_now_ms(w->loop) + (uint64_t)wait_ms;
    if (until_ms > push->deadline_ms)
        until_ms = push->deadline_ms;
    for (size_t i = 0; i < m->group_count; i++)
        push_gate_add(&m->gate, w, m->groups[i].queue, m->groups[i].partition);
    for (size_t i = 0; i < push->count; i++)
        m->gate.needs_database |= push->items[i].timer != NULL;
    m->gate.stores = true; /* delayed items are in no group */
    m->state = PUSH_AT_GATE;
    push_gate_wait(&m->gate, w, push->r, until_ms, on_gate_passed);
}

/* The drain of the spool looks up an unchecked queue. Without the spool, the database could return
 * in time to store jobs in an ordered queue. */
static void on_task_checked(struct push_machine *m, enum push_task_result result)
{
    m->push->spools |= result == TASK_UNCHECKED && m->push->w->settings.spool;
    if (result == TASK_NO_QUEUE)
        push_finish(m, PUSH_CALL_NO_QUEUE);
    else
        push_resume(m);
}

static void push_check_task(struct push_machine *m)
{
    m->state = PUSH_CHECKING_TASK;
    push_task_check(m->push, on_task_checked);
}

static void on_keys_claimed(void *owner)
{
    struct push_machine *m = owner;
    m->key_claims++;
    m->has_claimed = true;
    m->push->may_withhold = false; /* the claim would make a repeat on another host a duplicate */
    push_arrange(m);
    push_resume(m);
}

static void push_claim_keys(struct push_machine *m)
{
    const struct push_call *push = m->push;
    const struct push_keys keys = {.w = push->w,
                                   .r = push->r,
                                   .items = push->items,
                                   .count = push->count,
                                   .deadline_ms = push->deadline_ms,
                                   .again = m->key_claims > 0,
                                   .spools = push->spools,
                                   .done = on_keys_claimed,
                                   .owner = m};
    m->state = PUSH_CLAIMING_KEYS;
    m->has_claimed = false;
    enum push_keys_result result =
        m->key_claims == MOST_CLAIMS ? KEYS_NONE : push_keys_claim(&keys);
    if (result == KEYS_MISPLACED)
        push_finish(m, PUSH_CALL_KEY_MISPLACED);
    else if (result == KEYS_NONE)
        push_resume(m);
}

/* Storing */

static void on_settled(struct push_machine *m, size_t count, const struct push_verdict *verdict)
{
    struct push_call *push = m->push;
    const char *failure = verdict->barred ? m->push->spool_bar : verdict->failure;
    if (failure != NULL && (verdict->barred || push->failure[0] == '\0'))
        (void)snprintf(push->failure, sizeof push->failure, "%s", failure);
    if (verdict->refusal != NULL)
        push->refusal = *verdict->refusal;
    push->lacks_spool |= verdict->barred;
    m->withholds |= verdict->withheld;
    m->turned_back |= verdict->status == PUSH_PENDING;
    m->unsettled -= count;
    if (m->unsettled == 0)
        push_resume(m);
}

/* All items count as unsettled before the first group is handed over, since a group may settle at
 * once, and the last one end the request. */
static void push_submit(struct push_machine *m)
{
    struct worker *w = m->push->w;
    size_t count = m->group_count;
    const struct push_group *groups = m->groups;
    for (size_t i = 0; i < count; i++)
        m->unsettled += groups[i].count;
    if (m->push->spools) {
        push_spool_pending(m->push);
        return;
    }
    for (size_t i = 0; i < count; i++)
        push_fusion_add(w, &groups[i]);
}

static void push_store_groups(struct push_machine *m)
{
    m->state = PUSH_STORING_REST;
    if (m->group_count == 0)
        push_resume(m);
    else
        push_submit(m);
}

static void on_delays_stored(struct push_machine *m, struct push_delays_result result)
{
    struct push_call *push = m->push;
    if (result.failure == NULL) {
        m->unsettled -= result.decided + 1;
        if (m->unsettled == 0)
            push_resume(m);
        return;
    }
    bool full = storage_stopped(push->w, result.failure, result.unsettled);
    push->delays.outcome = result.failure;
    push->delays.unsettled = result.unsettled;
    push_finish(m, full ? PUSH_CALL_STORAGE_FULL : PUSH_CALL_DELAYS_FAILED);
}

/* False: there are none, and nothing was done. */
static bool push_store_delays(struct push_machine *m)
{
    struct timer_ops ops = {0};
    push_delays_collect(request_arena(m->push->r), m->push->items, m->push->count, &ops);
    if (ops.count == 0)
        return false;
    m->unsettled = ops.count + 1; /* the step counts too, so no duplicate ends the call before it */
    push_delays_store(m->push, ops, on_delays_stored);
    return true;
}

/* The delayed items depend on the conditions of the others too. */
static void push_store_delays_last(struct push_machine *m)
{
    const struct push_call *push = m->push;
    if (m->conditional && push->tally[PUSH_FAILED] + push->tally[PUSH_UNKNOWN] > 0)
        for (struct push_item *item = push->items; item < push->items + push->count; item++)
            if (item->status == PUSH_DELAYED) {
                item->status = PUSH_FAILED;
                item->timer = NULL;
            }
    m->state = PUSH_STORING_REST;
    if (!push_store_delays(m))
        push_resume(m);
}

/* The delayed items go last, so their flows are checked before anything is stored. */
static void push_store_whole(struct push_machine *m)
{
    struct push_call *push = m->push;
    push->delays.outcome = push_delays_check_flows(push);
    m->state = PUSH_STORING_WHOLE;
    if (push->delays.outcome != NULL)
        push_finish(m, PUSH_CALL_DELAYS_FAILED);
    else if (push->limited)
        push_submit(m);
    else
        m->unsettled = push_whole_add(push);
}

static void push_store_conditional(struct push_machine *m)
{
    struct push_call *push = m->push;
    struct err err;
    if (push_conditions_misplaced(push->items, push->count, &err) != NULL) {
        push_finish(m, PUSH_CALL_MISPLACED);
    } else if (push->spools) {
        push->refusal.why = PUSH_UNCHECKED;
        push_finish(m, PUSH_CALL_REFUSED);
    } else {
        push_store_whole(m);
    }
}

/* The fusion stores a call whole only if it is one segment. */
static void push_store_limited(struct push_machine *m)
{
    struct push_call *push = m->push;
    push->limited = m->group_count == 1 && m->groups->bytes < SEGMENT_FUSE_BYTES && !push->spools &&
                    pg_lane_connected(push->w->push_lane) &&
                    !push_limit_is_busy(push->w->push_limiter, m->groups->queue);
    push_store_whole(m);
}

/* What can be refused goes first, so that a refusal is whole. With conditions or maxSize those are
 * the ordinary items, and otherwise the delayed ones, which cannot be spooled. */
static void push_store_first(struct push_machine *m)
{
    struct push_call *push = m->push;
    struct push_demand demand = {.groups = m->groups, .group_count = m->group_count};
    push->limited = false;
    m->conditional = push_conditions_derive(request_arena(push->r), push->items, push->count);
    if (m->conditional) {
        push_store_conditional(m);
    } else if (push_room_limited(push->w, &demand) != NULL) {
        push_store_limited(m);
    } else {
        m->state = PUSH_STORING_DELAYS;
        if (!push_store_delays(m))
            push_store_groups(m);
    }
}

/* After storing */

/* Another item may be stored, so the call can no longer be declined. */
static void push_spool_withheld(struct push_machine *m)
{
    struct push_call *push = m->push;
    m->withholds = push->may_withhold = false;
    for (struct push_item *item = push->items; item < push->items + push->count; item++)
        if (item->withheld) {
            item->status = PUSH_PENDING;
            m->unsettled++;
            push_spool_add(push->w, item);
        }
}

/* Counts the results of a storing step. False: the call has ended, or the step goes on with the
 * items that were turned back or withheld. */
static bool push_review(struct push_machine *m)
{
    struct push_call *push = m->push;
    size_t *tally = push->tally;
    if (m->turned_back) {
        m->turned_back = false;
        m->unsettled = push_whole_add(push);
        return false;
    }
    memset(push->tally, 0, sizeof push->tally);
    for (size_t i = 0; i < push->count; i++)
        tally[push_call_result(push, i).status]++;
    bool none_stored = tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] + tally[PUSH_UNKNOWN] == 0;
    if (m->withholds && none_stored)
        push_finish(m, PUSH_CALL_DECLINED);
    else if (m->withholds)
        push_spool_withheld(m);
    else if (push->refusal.why != PUSH_NOT_REFUSED && none_stored)
        push_finish(m, PUSH_CALL_REFUSED);
    else if (push->lacks_spool && none_stored)
        push_finish(m, PUSH_CALL_SPOOL_OFF);
    else
        return true;
    return false;
}

static void push_end(struct push_machine *m)
{
    const struct push_call *push = m->push;
    const size_t *tally = push->tally;
    WORKER_COUNT(push->w, push_messages, tally[PUSH_QUEUED]);
    WORKER_COUNT(push->w, push_duplicates, tally[PUSH_DUPLICATE]);
    WORKER_COUNT(push->w, push_buffered, tally[PUSH_BUFFERED]);
    WORKER_COUNT(push->w, push_failed, tally[PUSH_FAILED]);
    if (tally[PUSH_UNKNOWN] > 0)
        push_finish(m, PUSH_CALL_UNKNOWN);
    else if (tally[PUSH_QUEUED] + tally[PUSH_BUFFERED] == 0 &&
             strcmp(push->failure, STORAGE_FULL) == 0)
        push_finish(m, PUSH_CALL_STORAGE_FULL);
    else
        push_finish(m, PUSH_CALL_SETTLED);
}

/* The state machine */

/* The step of the call's state has ended. Starts the next one. */
static void push_resume(struct push_machine *m)
{
    switch (m->state) {
    case PUSH_NEW:
        push_arrange(m);
        push_wait_at_gate(m);
        break;
    case PUSH_AT_GATE:
        if (push_task_is_in_doubt(m->push))
            push_check_task(m);
        else
            push_claim_keys(m);
        break;
    case PUSH_CHECKING_TASK:
        push_arrange(m);
        push_claim_keys(m);
        break;
    case PUSH_CLAIMING_KEYS:
        push_store_first(m);
        break;
    case PUSH_STORING_DELAYS:
        if (push_review(m))
            push_store_groups(m);
        break;
    case PUSH_STORING_WHOLE:
        if (push_review(m))
            push_store_delays_last(m);
        break;
    case PUSH_STORING_REST:
        if (!push_review(m))
            break;
        if (m->has_claimed && push_keys_release(m->push->items, m->push->count, PUSH_DUPLICATE)) {
            push_arrange(m);
            push_claim_keys(m);
        } else {
            push_end(m);
        }
        break;
    }
}

bool push_call_begin(struct push_call *push, struct worker *w, struct request *r,
                     void (*done)(struct push_call *push, enum push_outcome outcome))
{
    struct push_machine *m = arena_alloc(request_arena(r), sizeof *m);
    *m = (struct push_machine){.push = push, .done = done};
    *push = (struct push_call){.w = w,
                               .r = r,
                               .deadline_ms = admission_deadline_ms(r),
                               .machine = m,
                               .may_spool = on_spool_needed,
                               .settled = on_settled};
    if (!admission_dispatched_before(r))
        WORKER_COUNT(w, push_requests, 1);
    if (!storage_is_full(w, r))
        return true;
    push_finish(m, PUSH_CALL_STORAGE_FULL);
    return false;
}

void push_call_start(struct push_call *push)
{
    push->may_withhold = push->may_decline;
    for (size_t i = 0; i < push->count; i++)
        push->items[i].request = push;
    if (push->count == 0)
        push_end(push->machine);
    else
        push_resume(push->machine);
}
