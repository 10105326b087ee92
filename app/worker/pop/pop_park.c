/* Parked pops. A set holds the calls that wait for the same thing. Its rule: a set is always left
 * by a claim that came back empty and was started after the last wake-up, and that claim says when
 * to look again. So one parked call is woken per wake-up; a success wakes one more and any further
 * one two, an empty claim ends the chain, and idle sets cost nothing. A claim that takes the last
 * job ends it too. A set that a pause or a limit blocks does not hear of pushes. */
#include "worker/pop/pop_park.h"

#include "base/buf.h"
#include "log/spread.h"
#include "shm/board.h"
#include "shm/fifo.h"
#include "worker/pop/pop_gather.h"

#include <stdlib.h>

enum {
    POP_HOLD_MARGIN_MS = 50, /* a held call looks again so long before its last moment */
    POP_REFUSED_MS = 1000,
    POP_BLOCKED_MS = 60000, /* a blocked set looks again after so long at the latest */
};

static bool pop_set_equal(const struct table_node *node, const void *key)
{
    return slice_equal(TABLE_OWNER(node, const struct pop_set, node)->key,
                       *(const struct slice *)key);
}

void pop_sets_init(struct pop_engine *engine)
{
    engine->sets.equal = pop_set_equal;
}

static void pop_set_wake(struct pop_set *set);
static void pop_set_wake_for_work(struct pop_set *set);

static void pop_set_hear(struct waiter *waiter, uint64_t partition, uint64_t group)
{
    struct pop_set *set = TABLE_OWNER(waiter, struct pop_set, waiter);
    bool concerned =
        !set->pinned || wake_covers(partition, set->partition_hash) || partition == set->jobs_hash;
    if (wake_is_push(partition, group)) {
        if (concerned)
            pop_set_wake_for_work(set);
    } else if (group == 0 || group == set->group_hash) {
        /* The end of a lease in any partition makes room. */
        if (concerned || set->blocked)
            pop_set_wake(set);
        set->again_for_room |= set->probing > 0;
    }
}

/* The first set among the waiters from this one on, or NULL. */
static struct pop_set *pop_set_from(struct waiter *waiter)
{
    while (waiter != NULL && waiter->wake != pop_set_hear)
        waiter = waiter_next(waiter);
    return waiter == NULL ? NULL : TABLE_OWNER(waiter, struct pop_set, waiter);
}

static void pop_set_look(struct loop_timer *timer)
{
    pop_set_wake(TABLE_OWNER(timer, struct pop_set, look_timer));
}

/* Names are length-prefixed, so that no two different sets share a key. */
static void pop_set_key(const struct pop_call *call, struct buf *key)
{
    const struct slice parts[] = {call->queue, call->partition,
                                  call->group, call->namespace,
                                  call->task,  call->discovery ? call->scope : (struct slice){0}};
    buf_putc(key, call->discovery ? 'd' : call->pinned ? 'p' : 'q');
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        uint32_t n = (uint32_t)parts[i].n;
        buf_put(key, &n, sizeof n);
        buf_put_slice(key, parts[i]);
    }
}

static struct pop_set *pop_set_new(struct pop_engine *engine, const struct pop_call *call,
                                   struct slice key, uint64_t hash)
{
    struct pop_set *set = mem_zalloc(sizeof *set);
    char *copy = mem_alloc(key.n);
    memcpy(copy, key.p, key.n);
    set->key = (struct slice){copy, key.n};
    set->engine = engine;
    set->pinned = call->pinned;
    set->discovery = call->discovery;
    set->queue_hash = call->discovery ? 0 : table_hash(call->queue, (struct slice){0});
    set->partition_hash = call->pinned ? table_hash(call->partition, (struct slice){0}) : 0;
    set->jobs_hash = slice_is(call->partition, DEFAULT_PARTITION)
                         ? table_hash(SLICE_LITERAL(JOB_PARTITION), (struct slice){0})
                         : set->partition_hash;
    set->group_hash = table_hash(call->group, (struct slice){0});
    set->look_timer.fire = pop_set_look;
    fair_list_init(&set->parked);
    set->waiter.wake = pop_set_hear;
    waiter_add(engine->w, &set->waiter, set->queue_hash);
    table_insert(&engine->sets, &set->node, hash);
    return set;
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

static void pop_set_free(struct pop_set *set)
{
    struct pop_engine *engine = set->engine;
    pop_set_limit(set, false);
    loop_timer_cancel(engine->w->loop, &set->look_timer);
    waiter_remove(engine->w, &set->waiter);
    table_remove(&engine->sets, &set->node);
    free((char *)set->key.p);
    free(set);
}

void pop_park_join(struct pop_call *call)
{
    struct pop_engine *engine = call->w->pop;
    struct buf text = {0};
    pop_set_key(call, &text);
    struct slice key = buf_slice(&text);
    uint64_t hash = table_hash(key, (struct slice){0});
    struct table_node *node = table_find(&engine->sets, hash, &key);
    call->set = node != NULL ? TABLE_OWNER(node, struct pop_set, node)
                             : pop_set_new(engine, call, key, hash);
    call->set->members++;
    buf_free(&text);
}

void pop_park_leave(struct pop_call *call)
{
    struct pop_set *set = call->set;
    if (--set->members == 0)
        pop_set_free(set);
    call->set = NULL;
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

struct pop_call *pop_park_offer(struct pop_engine *engine, struct slice queue,
                                const struct uuid *partition)
{
    struct worker *w = engine->w;
    uint64_t now = loop_now_ms(w->loop);
    if (w->stopping)
        return NULL;
    struct pop_set *set = pop_set_from(waiter_first(w, table_hash(queue, (struct slice){0})));
    for (; set != NULL; set = pop_set_from(waiter_next(&set->waiter))) {
        struct pop_call *call = FAIR_FIRST(&set->parked, struct pop_call);
        struct board_key key = {set->queue_hash, set->group_hash};
        /* With autoAck the message would be lost with the connection. */
        if (call == NULL || set->probing > 0 || now >= call->claim_until_ms || call->auto_ack ||
            !slice_equal(call->queue, queue) || !pop_ready_serves(call) ||
            !board_is_drained(w->shm, key, partition))
            continue;
        pop_call_move(call, POP_CLAIMING, NULL, false);
        pop_call_begin(call);
        return call;
    }
    return NULL;
}

struct pop_call *pop_park_first(struct pop_engine *engine, struct board_key key)
{
    struct pop_set *set = pop_set_from(waiter_first(engine->w, key.queue));
    for (; set != NULL; set = pop_set_from(waiter_next(&set->waiter)))
        if (!set->pinned && set->group_hash == key.group)
            return FAIR_FIRST(&set->parked, struct pop_call);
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
        waiter_yield(&set->waiter);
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
    if (!call->wait || call->pinned || call->discovery || call->batch == 1 || until <= now)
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
    /* A push may bring a discovery pop another queue. */
    bool blocked = lack == POP_LACKS_ROOM && !set->discovery;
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

void pop_park_looked(struct pop_engine *engine, uint64_t queue, uint64_t group)
{
    struct pop_set *set = pop_set_from(waiter_first(engine->w, queue));
    for (; set != NULL; set = pop_set_from(waiter_next(&set->waiter)))
        if (!set->pinned && set->group_hash == group)
            pop_set_wake_for_work(set);
}
