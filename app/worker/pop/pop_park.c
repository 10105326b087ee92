/* Parked pops. A set holds the calls that wait for the same thing. Its rule: a set is always left
 * by a claim that came back empty and was started after the last wake-up, and that claim says when
 * to look again. So one parked call is woken per wake-up; a success wakes one more and any further
 * one two, an empty claim ends the chain, and idle sets cost nothing. A claim that takes the last
 * job ends it too. A set that a pause or a limit blocks does not hear of pushes. Every claim of
 * a member covers all queues of the set, so one that was woken for another queue passes that on. */
#include "worker/pop/pop_park.h"

#include "log/job_id.h"
#include "shm/board.h"
#include "shm/fifo.h"
#include "worker/pop/pop_doubts.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_set.h"

enum {
    POP_HOLD_MARGIN_MS = 50, /* a held call looks again so long before its last moment */
    POP_REFUSED_MS = 1000,
    POP_KEEP_MS = 1000,     /* a set by labels keeps its queues so long for the next poll */
    POP_BLOCKED_MS = 60000, /* a blocked set looks again after so long at the latest */
};

static void pop_set_wake(struct pop_set *set);
static void pop_set_wake_for_work(struct pop_set *set);

void pop_sets_init(struct pop_engine *engine)
{
    pop_doubts_start(engine, pop_set_wake_for_work);
}

static void pop_set_hear(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group)
{
    const struct pop_watch *watch = TABLE_OWNER(waiter, struct pop_watch, waiter);
    struct pop_set *set = watch->set;
    (void)queue;
    bool concerned =
        !set->pinned || wake_covers(partition, set->partition_hash) || partition == set->jobs_hash;
    if (wake_is_push(partition, group)) {
        if (concerned)
            pop_set_wake_for_work(set);
    } else if (group == 0 || group == watch->key.group) {
        /* The end of a lease in any partition makes room. */
        if (concerned || set->blocked)
            pop_set_wake(set);
        set->again_for_room |= set->probing > 0;
    }
}

/* The first watch of a set among the waiters from this one on, or NULL. */
static struct pop_watch *pop_watch_from(struct waiter *waiter)
{
    while (waiter != NULL && waiter->wake != pop_set_hear)
        waiter = waiter_next(waiter);
    return waiter == NULL ? NULL : TABLE_OWNER(waiter, struct pop_watch, waiter);
}

#define FOR_WATCHES(watch, w, queue)                                                               \
    for (struct pop_watch *watch = pop_watch_from(waiter_first(w, queue)); (watch) != NULL;        \
         (watch) = pop_watch_from(waiter_next(&(watch)->waiter)))

/* Whether it waits for one queue, and always the same. */
static bool pop_set_is_single(const struct pop_set *set)
{
    return set->watch_count == 1 && !set->by_labels;
}

static void pop_set_look(struct loop_timer *timer)
{
    struct pop_set *set = TABLE_OWNER(timer, struct pop_set, look_timer);
    if (set->members == 0)
        pop_set_free(set);
    else
        pop_set_wake(set);
}

/* The keeper looks for room under limits only while some set is limited. */
static void pop_set_limit(struct pop_set *set, bool limited)
{
    if (limited && !set->limited)
        atomic_fetch_add(&set->engine->w->slot.counters->pop_limited, 1);
    else if (!limited && set->limited)
        atomic_fetch_sub(&set->engine->w->slot.counters->pop_limited, 1);
    set->limited = limited;
}

void pop_park_join(struct pop_call *call)
{
    struct pop_set *set = call->set = pop_set_open(call);
    if (set->members++ > 0)
        return;
    if (set->labelled != NULL) { /* it was kept */
        loop_timer_cancel(call->w->loop, &set->look_timer);
        set->labels_doubted |= !board_keeps_labels(call->w->shm);
        return;
    }
    set->look_timer.fire = pop_set_look;
    pop_set_watch(set, call->entries, call->count, pop_set_hear);
}

void pop_park_leave(struct pop_call *call)
{
    struct pop_set *set = call->set;
    call->set = NULL;
    if (--set->members > 0)
        return;
    pop_set_limit(set, false);
    if (set->labelled == NULL || call->w->stopping) {
        pop_set_free(set);
        return;
    }
    board_keep_labels(call->w->shm, POP_KEEP_MS);
    loop_timer_set(call->w->loop, &set->look_timer, loop_now_ms(call->w->loop) + POP_KEEP_MS);
}

void pop_park_relist(struct pop_call *call, struct pop_labelled *labelled)
{
    struct pop_set *set = call->set;
    pop_labelled_drop(set->labelled);
    set->labelled = labelled;
    if (labelled != NULL)
        pop_set_watch(set, labelled->entries, labelled->count, pop_set_hear);
    else
        pop_set_watch(set, call->own, 1, pop_set_hear);
}

bool pop_park_known_empty(const struct pop_call *call)
{
    return call->set->known_empty && call->set->parked.length > 0;
}

/* Lets the oldest parked call that may still claim look. */
static bool pop_set_probe(struct pop_set *set)
{
    uint64_t now = loop_now_ms(set->engine->w->loop);
    struct pop_call *call;
    if (set->engine->w->stopping)
        return false;
    for (call = FAIR_FIRST(&set->parked, struct pop_call); call != NULL;
         call = FAIR_NEXT(call, struct pop_call)) {
        if (now >= call->claim_until_ms)
            continue;
        pop_call_claim(call);
        return true;
    }
    return false;
}

void pop_park_wake_next(struct pop_set *set)
{
    (void)pop_set_probe(set);
}

/* False: the call has no such entry. */
static bool pop_call_select_queue(struct pop_call *call, struct slice queue, struct board_key key)
{
    pop_call_relist(call);
    for (size_t i = 0; i < call->count; i++) {
        const struct pop_entry *e = &call->entries[i];
        if (e->key.queue == key.queue && e->key.group == key.group &&
            slice_equal(e->queue, queue)) {
            pop_call_select(call, i);
            return true;
        }
    }
    return false;
}

/* With autoAck, the message would be lost with the connection. */
static struct pop_call *pop_set_offer(struct pop_set *set, struct slice queue, struct board_key key)
{
    struct pop_call *call = FAIR_FIRST(&set->parked, struct pop_call);
    if (call == NULL || loop_now_ms(call->w->loop) >= call->claim_until_ms || call->auto_ack ||
        !pop_ready_serves(call) || !pop_call_select_queue(call, queue, key))
        return NULL;
    pop_call_move(call, POP_CLAIMING, NULL, false);
    pop_call_begin(call);
    return call;
}

/* Whether the claims on their way take all known work, and all are for the watch's queue. */
static bool pop_watch_keeps_up(const struct pop_watch *watch)
{
    const struct pop_set *set = watch->set;
    struct shm *shm = set->engine->w->shm;
    for (const struct pop_watch *each = set->watches; each < set->watches + set->watch_count;
         each++)
        if (!board_is_idle(shm, each->key) || (each != watch && board_awaits_claim(shm, each->key)))
            return false;
    return true;
}

struct pop_call *pop_park_offer(struct pop_engine *engine, struct slice queue,
                                const struct uuid *partition, size_t polls)
{
    struct worker *w = engine->w;
    if (w->stopping)
        return NULL;
    FOR_WATCHES(watch, w, table_hash(queue, (struct slice){0}))
    {
        struct pop_set *set = watch->set;
        if (set->parked.length < (pop_set_is_single(set) ? 1 : polls))
            continue;
        bool is_next = set->probing == 0 ? board_is_drained(w->shm, watch->key, partition)
                                         : job_id_is(partition) && pop_watch_keeps_up(watch);
        struct pop_call *call = is_next ? pop_set_offer(set, queue, watch->key) : NULL;
        if (call != NULL)
            return call;
    }
    return NULL;
}

struct pop_call *pop_park_offer_next(const struct pop_call *offered)
{
    return pop_set_offer(offered->set, offered->at.queue, offered->at.key);
}

struct pop_call *pop_park_first(struct pop_engine *engine, struct board_key key)
{
    FOR_WATCHES(watch, engine->w, key.queue)
    {
        if (pop_set_is_single(watch->set) && !watch->set->pinned && watch->key.group == key.group)
            return FAIR_FIRST(&watch->set->parked, struct pop_call);
    }
    return NULL;
}

static void pop_set_wake_for_work(struct pop_set *set)
{
    if (set->blocked)
        return;
    set->again = true;
    set->known_empty = false;
    if (set->probing == 0 && loop_now_ms(set->engine->w->loop) >= set->refused_until_ms)
        (void)pop_set_probe(set);
}

static void pop_set_wake(struct pop_set *set)
{
    set->blocked = false;
    set->again_for_room = true;
    pop_set_wake_for_work(set);
}

void pop_park_refused(struct pop_set *set)
{
    set->refused_until_ms = loop_now_ms(set->engine->w->loop) + POP_REFUSED_MS;
}

void pop_park_served(struct pop_set *set, int64_t retry_after_ms)
{
    if (retry_after_ms != 0 && !set->pinned) {
        pop_park_probed(set, retry_after_ms, POP_LACKS_WORK);
        return;
    }
    set->probing--;
    set->known_empty = false;
    if (set->pinned) /* under a limit, the other partitions get the next place first */
        waiter_yield(&set->watches->waiter);
    if (pop_set_probe(set) && set->flowing)
        (void)pop_set_probe(set);
    set->flowing = true;
}

static uint64_t pop_hold_until(const struct pop_call *call)
{
    return call->claim_until_ms < POP_HOLD_MARGIN_MS ? 0
                                                     : call->claim_until_ms - POP_HOLD_MARGIN_MS;
}

int32_t pop_park_hold_ms(const struct pop_call *call)
{
    uint64_t now = loop_now_ms(call->w->loop), until = pop_hold_until(call);
    if (!call->wait || call->kind == POP_OF_PARTITION || !pop_call_is_single(call) ||
        call->at.batch == 1 || until <= now)
        return 0;
    return until - now > INT32_MAX ? INT32_MAX : (int32_t)(until - now);
}

/* The call that must be answered first looks next, in time for that. */
static int64_t pop_set_hold(struct pop_set *set, int64_t retry_after_ms)
{
    uint64_t now = loop_now_ms(set->engine->w->loop);
    struct pop_call *call, *first = NULL;
    for (call = FAIR_FIRST(&set->parked, struct pop_call); call != NULL;
         call = FAIR_NEXT(call, struct pop_call)) {
        if (now < call->claim_until_ms &&
            (first == NULL || call->claim_until_ms < first->claim_until_ms))
            first = call;
    }
    if (first == NULL)
        return retry_after_ms;
    pop_call_move(first, POP_PARKED, &set->parked, true);
    int64_t left = pop_hold_until(first) <= now ? 0 : (int64_t)(pop_hold_until(first) - now);
    return left < retry_after_ms ? left : retry_after_ms;
}

void pop_park_probed(struct pop_set *set, int64_t retry_after_ms, enum pop_lack lack)
{
    struct worker *w = set->engine->w;
    bool held = lack == POP_LACKS_BATCH;
    bool blocked = lack == POP_LACKS_ROOM && pop_set_is_single(set);
    set->again |= set->labels_doubted;
    set->probing--;
    set->flowing = false;
    pop_set_limit(set, lack == POP_LACKS_ROOM);
    if (loop_now_ms(w->loop) < set->refused_until_ms) {
        set->again = true;
        loop_timer_set(w->loop, &set->look_timer, set->refused_until_ms);
        return;
    }
    /* Another claim is on its way, and which of the two looked last is not known: only the last one
     * to come back, with none beside it, may say that there is nothing. */
    if ((set->again && !blocked) || (set->again_for_room && lack == POP_LACKS_ROOM) ||
        set->probing > 0) {
        set->again = set->again_for_room = true;
        if (set->probing == 0)
            (void)pop_set_probe(set);
        return;
    }
    /* Whoever comes while another is held may want less than that one: it looks for itself. */
    set->known_empty = !held;
    set->blocked = blocked;
    if (held)
        retry_after_ms = pop_set_hold(set, retry_after_ms);
    if (retry_after_ms < 0) {
        loop_timer_cancel(w->loop, &set->look_timer);
        return;
    }
    /* Something is pending but not claimable yet. What ends that earlier (an ack) normally wakes
     * us; the cap bounds what the loss of that wake-up costs. The keeper makes up for the lost
     * wake-ups of a blocked set. */
    int64_t most_ms = lack == POP_LACKS_ROOM ? POP_BLOCKED_MS : w->settings.fallback_poll_ms;
    if (retry_after_ms > most_ms)
        retry_after_ms = most_ms;
    loop_timer_set(w->loop, &set->look_timer, loop_now_ms(w->loop) + (uint64_t)retry_after_ms + 1);
}

void pop_park_unprobed(struct pop_set *set)
{
    set->probing--;
    pop_set_wake(set);
}

bool pop_park_too_late(struct pop_call *call)
{
    if (!call->wait || !call->looked || loop_now_ms(call->w->loop) < call->claim_until_ms)
        return false;
    pop_call_move(call, POP_PARKED, &call->set->parked, true);
    pop_park_unprobed(call->set);
    return true;
}

void pop_park_looked(struct pop_engine *engine, struct board_key key, bool registered)
{
    FOR_WATCHES(watch, engine->w, key.queue)
    {
        struct pop_set *set = watch->set;
        if (set->pinned || watch->key.group != key.group)
            continue;
        set->labels_doubted |= set->by_labels && !registered; /* the queue may be gone */
        pop_set_wake_for_work(set);
    }
}
