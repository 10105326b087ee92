/* Pairs waiting pops with acks. SQL decides whether a pop gets the next lease. */
#include "worker/pop/claim/pop_piggyback.h"

#include "worker/batch/pacer.h"
#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/deliver/pop_rows.h"
#include "worker/pop/wait/pop_wake.h"

/* A group's acks that could take a pop, while there are any in flight. */
struct piggyback_group {
    struct fair_list held; /* calls, oldest first */
    struct pop_engine *engine;
    size_t in_flight;
    uint64_t arrivals;       /* calls held so far */
    struct loop_timer limit; /* for a flusher that is slow or stopped */
};

static uint64_t group_hash(struct board_key key)
{
    return table_hash((struct slice){(const char *)&key, sizeof key}, (struct slice){0});
}

/* Lets those of the first `arrivals` calls claim that are still held. */
static void group_release(struct piggyback_group *group, uint64_t arrivals)
{
    struct pop_call *call;
    while ((call = FAIR_FIRST(&group->held, struct pop_call)) != NULL &&
           call->attempt.arrival < arrivals)
        group->engine->events->woken(call);
}

static void group_overdue(struct loop_timer *timer)
{
    group_release(TABLE_OWNER(timer, struct piggyback_group, limit), UINT64_MAX);
}

static void group_watch(struct piggyback_group *group)
{
    struct loop *loop = group->engine->w->loop;
    loop_timer_set(loop, &group->limit, loop_now_ms(loop) + PACER_OVERLAP_MS);
}

static void group_leave(struct piggyback *p)
{
    struct piggyback_group *group = p->group;
    p->group = NULL;
    group_release(group, --group->in_flight == 0 ? UINT64_MAX : p->arrivals);
    if (group->in_flight > 0) {
        group_watch(group);
        return;
    }
    loop_timer_cancel(group->engine->w->loop, &group->limit);
    fair_close(&group->engine->piggybacks, &group->held);
}

static bool call_may_ride(const struct pop_call *call)
{
    return pop_call_can_follow_ack(call) &&
           loop_now_ms(call->w->loop) + PACER_OVERLAP_MS < call->wait.claim_until_ms;
}

bool pop_piggyback_hold(struct pop_call *call)
{
    struct worker *w = call->w;
    if (!call_may_ride(call))
        return false;
    struct piggyback_group *group = (struct piggyback_group *)fair_find(
        &w->pop->piggybacks, group_hash(call->attempt.target.key));
    if (group == NULL)
        return false;
    if (group->held.length == 0)
        group_watch(group);
    call->attempt.arrival = group->arrivals++;
    fair_append(&group->held, &call->entry);
    return true;
}

/* Counts the ack as one that pops may be held for. */
static void group_join(struct piggyback *p, struct pop_engine *engine, struct board_key key)
{
    p->group =
        (struct piggyback_group *)fair_open(&engine->piggybacks, group_hash(key), sizeof *p->group);
    if (p->group->in_flight++ == 0) {
        p->group->engine = engine;
        p->group->limit.fire = group_overdue;
    }
    p->arrivals = p->group->arrivals;
}

/* The oldest parked call that takes any partition of just this queue for the group, or NULL. */
static struct pop_call *first_parked(const struct worker *w, struct board_key key)
{
    const struct pop_watch *watch = pop_wake_first_watch(w, key.queue);
    for (; watch != NULL; watch = pop_wake_next_watch(watch)) {
        const struct pop_set *set = watch->set;
        if (pop_set_is_single(set) && !set->by_partition && watch->key.group == key.group)
            return FAIR_FIRST(&set->parked, struct pop_call);
    }
    return NULL;
}

void pop_piggyback_offer(struct piggyback *p, struct worker *w, uint64_t queue, struct slice group,
                         const struct uuid *partition, int64_t offset, struct pop_call *own)
{
    struct board_key key = {queue, table_hash(group, (struct slice){0})};
    if (w->stopping || !w->settings.ready_board ||
        !board_may_continue(w->shm, key, partition, (uint32_t)w->settings.fallback_poll_ms,
                            slot_hosts_wait(w->shm)))
        return;
    bool has_own = own != NULL && own->attempt.target.key.queue == queue &&
                   own->attempt.target.key.group == key.group && call_may_ride(own);
    if (!has_own)
        group_join(p, w->pop, key);
    p->partition = *partition;
    p->offset = offset;
    struct pop_call *call = first_parked(w, key);
    if (call == NULL || !call_may_ride(call))
        call = has_own ? own : FAIR_FIRST(&p->group->held, struct pop_call);
    if (call == NULL || !slice_equal(call->attempt.target.group, group))
        return;
    w->pop->events->attached(call);
    p->call = call;
}

static void piggyback_deliver(const struct piggyback *p, struct slice grant)
{
    struct pop_call *call = p->call;
    PGresult *r = pop_row_of_grant(call, &p->partition, p->offset, grant);
    WORKER_COUNT(call->w, pop_piggybacks, 1);
    board_served(call->w->shm, call->attempt.target.key, &p->partition,
                 (uint64_t)pg_get_int4(r, 0, POP_LEASE_SECONDS) * 1000, p->offset,
                 pg_get_bool(r, 0, POP_MORE));
    call->attempt.leaves_more = pg_get_bool(r, 0, POP_MORE);
    pop_attempt_note_policy(call, POP_PLAIN);
    pop_report(call, pop_rows_leased(r, 0, 1));
    PQclear(r);
}

void pop_piggyback_end(struct piggyback *p, struct slice grant)
{
    if (p->call != NULL) {
        /* Only now, so that a slow flusher keeps no other poll parked. */
        if (p->call->wait.set != NULL)
            pop_wake_attempt_started(p->call->wait.set);
        if (grant.n > 0)
            piggyback_deliver(p, grant);
        else
            pop_report(p->call,
                       (struct pop_claim){.status = CLAIM_UNDECIDED, .next_step = POP_ASK_BOARD});
        p->call = NULL;
    }
    if (p->group != NULL)
        group_leave(p);
}

void pop_piggyback_lost(struct piggyback *p)
{
    if (p->call != NULL) {
        p->back = pop_return_new(p->call, 1);
        pop_return_add(p->back, p->call->attempt.target.key.queue, &p->partition);
        pop_call_change_lease(p->call);
    }
    pop_piggyback_end(p, (struct slice){0});
}

void pop_piggyback_return(struct piggyback *p)
{
    if (p->back != NULL)
        pop_return_send(p->back);
    p->back = NULL;
}
