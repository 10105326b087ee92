/* Turns wake-ups, timers and the ends of attempts into the event `woken`. */
#include "worker/pop/wait/pop_wake.h"

#include "shm/fifo.h"
#include "worker/pop/wait/pop_label_watch.h"

enum {
    WAKE_HOLD_MARGIN_MS = 50, /* minPopWaitTime ends so long before a call's last chance to claim */
    WAKE_SUSPEND_MS = 1000,
    WAKE_KEEP_MS = 1000,     /* a set by labels keeps its queues so long for the next poll */
    WAKE_BLOCKED_MS = 60000, /* a set that lacks room checks again after so long at the latest */
};

/* Waking */

/* Wakes the first parked call that still has time to claim. False: there is none. */
static bool set_wake_one(struct pop_set *set)
{
    uint64_t now = loop_now_ms(set->engine->w->loop);
    if (set->engine->w->stopping)
        return false;
    struct pop_call *call = FAIR_FIRST(&set->parked, struct pop_call);
    while (call != NULL && now >= call->wait.claim_until_ms)
        call = FAIR_NEXT(call, struct pop_call);
    if (call == NULL)
        return false;
    set->engine->events->woken(call);
    return true;
}

/* There may be new messages. A running attempt notices work_pending when it ends. */
static void set_wake_for_work(struct pop_set *set)
{
    if (set->blocked)
        return;
    set->work_pending = true;
    set->known_empty = false;
    if (set->attempts == 0 && loop_now_ms(set->engine->w->loop) >= set->suspended_until_ms)
        (void)set_wake_one(set);
}

/* Anything may have changed, including the room under a limit. */
static void set_wake(struct pop_set *set)
{
    set->blocked = false;
    set->room_pending = true;
    set_wake_for_work(set);
}

static void watch_wake(struct waiter *waiter, uint64_t, uint64_t partition, uint64_t group)
{
    const struct pop_watch *watch = TABLE_OWNER(waiter, struct pop_watch, waiter);
    struct pop_set *set = watch->set;
    bool concerned = !set->by_partition || wake_covers(partition, set->partition_hash) ||
                     partition == set->jobs_hash;
    if (wake_is_push(partition, group)) {
        if (concerned)
            set_wake_for_work(set);
    } else if (group == 0 || group == watch->key.group) {
        /* The end of a lease in any partition makes room. */
        if (concerned || set->blocked)
            set_wake(set);
        set->room_pending |= set->attempts > 0;
    }
}

static void set_timer_fired(struct loop_timer *timer)
{
    struct pop_set *set = TABLE_OWNER(timer, struct pop_set, timer);
    if (set->members == 0) /* it was kept for a next poll, which has not come */
        pop_set_free(set);
    else
        set_wake(set);
}

void pop_wake_start(struct pop_engine *engine)
{
    pop_label_watch_start(engine, set_wake_for_work);
}

/* Skips the waiters that belong to no set, such as those of fetches. */
static struct pop_watch *watch_from(struct waiter *waiter)
{
    while (waiter != NULL && waiter->wake != watch_wake)
        waiter = waiter_next(waiter);
    return waiter == NULL ? NULL : TABLE_OWNER(waiter, struct pop_watch, waiter);
}

struct pop_watch *pop_wake_first_watch(const struct worker *w, uint64_t queue)
{
    return watch_from(waiter_first(w, queue));
}

struct pop_watch *pop_wake_next_watch(const struct pop_watch *watch)
{
    return watch_from(waiter_next(&watch->waiter));
}

/* Members */

/* The keeper looks for room under limits only while some set is limited. */
static void set_mark_limited(struct pop_set *set, bool limited)
{
    if (limited && !set->limited)
        atomic_fetch_add(&set->engine->w->slot.counters->pop_limited, 1);
    else if (!limited && set->limited)
        atomic_fetch_sub(&set->engine->w->slot.counters->pop_limited, 1);
    set->limited = limited;
}

void pop_wake_join(struct pop_call *call)
{
    struct worker *w = call->w;
    w->pop->long_polls++;
    atomic_fetch_add(&w->slot.counters->pop_parked, 1);
    struct pop_set *set = call->wait.set = pop_set_open(w->pop, call->request);
    LIST_INSERT_HEAD(&set->calls, call, wait.member);
    if (set->members++ > 0)
        return;
    if (set->labelled != NULL) { /* it was kept from an earlier poll */
        loop_timer_cancel(w->loop, &set->timer);
        set->labels_stale |= !board_keeps_labels(w->shm);
        return;
    }
    set->timer.fire = set_timer_fired;
    if (!set->by_labels) /* which gets its watches from pop_wake_set_queues() */
        pop_set_watch(set, call->request->entries, call->request->count, watch_wake);
}

static void set_close(struct pop_set *set)
{
    struct worker *w = set->engine->w;
    set_mark_limited(set, false);
    if (set->labelled == NULL || w->stopping) {
        pop_set_free(set);
        return;
    }
    board_keep_labels(w->shm, WAKE_KEEP_MS);
    loop_timer_set(w->loop, &set->timer, loop_now_ms(w->loop) + WAKE_KEEP_MS);
}

void pop_wake_leave(struct pop_call *call)
{
    struct pop_set *set = call->wait.set;
    call->wait.set = NULL;
    LIST_REMOVE(call, wait.member);
    if (--set->members == 0)
        set_close(set);
    call->w->pop->long_polls--;
    atomic_fetch_sub(&call->w->slot.counters->pop_parked, 1);
}

bool pop_wake_is_known_empty(const struct pop_set *set)
{
    return set->known_empty && set->parked.length > 0;
}

void pop_wake_set_queues(const struct pop_call *call, struct pop_labelled *labelled)
{
    struct pop_set *set = call->wait.set;
    pop_labelled_drop(set->labelled);
    set->labelled = labelled;
    if (labelled != NULL)
        pop_set_watch(set, labelled->entries, labelled->count, watch_wake);
    else
        pop_set_watch(set, call->request->entries, 1, watch_wake);
}

/* minPopWaitTime */

static int64_t call_hold_ms(const struct pop_call *call)
{
    uint64_t earliest = loop_now_ms(call->w->loop) + WAKE_HOLD_MARGIN_MS;
    uint64_t until = call->wait.claim_until_ms;
    return until <= earliest ? 0 : (int64_t)(until - earliest);
}

int32_t pop_wake_hold_ms(const struct pop_call *call)
{
    const struct pop_request *request = call->request;
    if (!request->wait || request->kind == POP_OF_PARTITION || !request->single ||
        request->entries[0].batch == 1)
        return 0;
    int64_t ms = call_hold_ms(call);
    return ms > INT32_MAX ? INT32_MAX : (int32_t)ms;
}

/* Messages are held back, so the call with the nearest deadline must be woken next, and in time.
 * Returns after how long. */
static int64_t set_prefer_urgent(struct pop_set *set, int64_t retry_after_ms)
{
    uint64_t now = loop_now_ms(set->engine->w->loop);
    struct pop_call *call, *urgent = NULL;
    for (call = FAIR_FIRST(&set->parked, struct pop_call); call != NULL;
         call = FAIR_NEXT(call, struct pop_call)) {
        if (now < call->wait.claim_until_ms &&
            (urgent == NULL || call->wait.claim_until_ms < urgent->wait.claim_until_ms))
            urgent = call;
    }
    if (urgent == NULL)
        return retry_after_ms;
    fair_remove(&urgent->entry);
    fair_prepend(&set->parked, &urgent->entry);
    int64_t left = call_hold_ms(urgent);
    return left < retry_after_ms ? left : retry_after_ms;
}

/* Attempts */

void pop_wake_attempt_started(struct pop_set *set)
{
    set->attempts++;
    set->blocked = false;
}

void pop_wake_attempt_served(struct pop_set *set, int64_t retry_after_ms)
{
    if (retry_after_ms != 0 && !set->by_partition) {
        pop_wake_attempt_empty(set, retry_after_ms, POP_NO_WORK);
        return;
    }
    set->attempts--;
    set->known_empty = false;
    if (set->by_partition) /* under a limit, the other partitions get the next place first */
        waiter_yield(&set->watches->waiter);
    if (set_wake_one(set) && set->flowing)
        (void)set_wake_one(set);
    set->flowing = true;
}

/* Sets the timer of a set that goes to sleep. */
static void set_sleep(struct pop_set *set, int64_t retry_after_ms, enum pop_empty_reason reason)
{
    struct worker *w = set->engine->w;
    if (reason == POP_TOO_FEW)
        retry_after_ms = set_prefer_urgent(set, retry_after_ms);
    if (retry_after_ms < 0) {
        loop_timer_cancel(w->loop, &set->timer);
        return;
    }
    /* Work is pending, and an ack may free it early. In case that wake-up is lost, the set checks
     * in each fallback interval. For a set that lacks room, the keeper does that. */
    int64_t most_ms = reason == POP_NO_ROOM ? WAKE_BLOCKED_MS : w->settings.fallback_poll_ms;
    if (retry_after_ms > most_ms)
        retry_after_ms = most_ms;
    loop_timer_set(w->loop, &set->timer, loop_now_ms(w->loop) + (uint64_t)retry_after_ms + 1);
}

void pop_wake_attempt_empty(struct pop_set *set, int64_t retry_after_ms,
                            enum pop_empty_reason reason)
{
    struct worker *w = set->engine->w;
    bool blocked = reason == POP_NO_ROOM && pop_set_is_single(set);
    set->work_pending |= set->labels_stale;
    set->attempts--;
    set->flowing = false;
    set_mark_limited(set, reason == POP_NO_ROOM);
    if (loop_now_ms(w->loop) < set->suspended_until_ms) {
        set->work_pending = true;
        loop_timer_set(w->loop, &set->timer, set->suspended_until_ms);
        return;
    }
    /* The result may be out of date if a wake-up came meanwhile. Attempts that overlap count as
     * out of date too, because it is not known which of them checked last. */
    bool woken = (set->work_pending && !blocked) || (set->room_pending && reason == POP_NO_ROOM);
    if (woken || set->attempts > 0) {
        set->work_pending = set->room_pending = true;
        if (set->attempts == 0)
            (void)set_wake_one(set);
        return;
    }
    /* While messages are held back, a new poll may want fewer, so it needs its own attempt. */
    set->known_empty = reason != POP_TOO_FEW;
    set->blocked = blocked;
    set_sleep(set, retry_after_ms, reason);
}

void pop_wake_attempt_cancelled(struct pop_set *set)
{
    set->attempts--;
    set_wake(set);
}

void pop_wake_checked(struct pop_set *set)
{
    set->work_pending = set->room_pending = false;
}

void pop_wake_another(struct pop_set *set)
{
    (void)set_wake_one(set);
}

void pop_wake_suspend(struct pop_set *set)
{
    set->suspended_until_ms = loop_now_ms(set->engine->w->loop) + WAKE_SUSPEND_MS;
}

void pop_wake_refreshed(struct pop_engine *engine, struct board_key key, bool registered)
{
    const struct pop_watch *watch = pop_wake_first_watch(engine->w, key.queue);
    for (; watch != NULL; watch = pop_wake_next_watch(watch)) {
        struct pop_set *set = watch->set;
        if (set->by_partition || watch->key.group != key.group)
            continue;
        set->labels_stale |= set->by_labels && !registered; /* the queue may be gone */
        set_wake_for_work(set);
    }
}
