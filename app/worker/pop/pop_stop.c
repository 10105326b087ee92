/* Brings the deadline of a poll forward when its client stops. */
#include "worker/pop/pop_stop.h"

#include "worker/core/scope.h"
#include "worker/pop/pop.h"
#include "worker/wait/wake.h"

uint64_t pop_stop_key(const struct request *r, struct slice worker_id)
{
    return table_hash(scope_text(scope_of(r)), worker_id);
}

/* A wake-up for every queue also arrives here, and ends nothing. */
static void pop_stop_wake(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group)
{
    (void)partition;
    (void)group;
    struct pop_call *call = TABLE_OWNER(waiter, struct pop_call, stop_waiter);
    uint64_t now = loop_now_ms(call->w->loop);
    if (queue != call->stop_key || now >= call->deadline_ms)
        return;
    call->deadline_ms = call->claim_until_ms = now;
    loop_timer_set(call->w->loop, &call->deadline_timer, now);
}

void pop_stop_watch(struct pop_call *call)
{
    if (call->stop_key == 0)
        return;
    call->stop_waiter.wake = pop_stop_wake;
    waiter_add(call->w, &call->stop_waiter, call->stop_key);
}

void pop_stop_unwatch(struct pop_call *call)
{
    if (call->stop_waiter.wake != NULL)
        waiter_remove(call->w, &call->stop_waiter);
}

void pop_stop_announce(struct worker *w, const struct request *r, struct slice worker_id)
{
    wake_send(w, pop_stop_key(r, worker_id), 0, 0);
}
