/* Items with delaySeconds or deliverAt. Each becomes a timer whose key is its transaction id. It is
 * never spooled. The timer keeps the partition as it was sent, so the option spread applies when it
 * fires; the item's own partition is where duplicates are looked for. */
#ifndef WORKER_PUSH_DELAY_H
#define WORKER_PUSH_DELAY_H

#include "worker/append/push_call.h"
#include "worker/timers/timer_ops.h"

/* Whether the item has a timer to store. */
static inline bool push_item_is_delayed(const struct push_item *item)
{
    return item->status == PUSH_DELAYED && item->leader == NULL;
}

/* Appends the timers of such items, in their order, and counts them in ops->pushed. */
void push_delays_collect(struct arena *arena, const struct push_item *items, size_t count,
                         struct timer_ops *ops);

/* The items of a request that repeat a delivered message, and were stored as its postponement. */
struct push_postponed {
    const struct timer_op *first;
    size_t count;
};

static inline void push_postponed_add(struct push_postponed *postponed, const struct timer_op *op)
{
    if (postponed->count++ == 0)
        postponed->first = op;
}

/* Adds one warning for all of them, if there are any. */
void push_postponed_warn(const struct push_postponed *postponed, struct request *r);

/* Ends the call as PostgreSQL would, if the worker knows that an item has a flow outside a job
 * queue. For a call that stores other items first. False: nothing was done. */
[[nodiscard]] bool push_delays_refuse_flows(struct push_call *push);

/* Stores the request's delayed items, gives each its status and resumes the call. If
 * PostgreSQL does not decide, it ends the call instead. False: there are none, and nothing was
 * done. */
[[nodiscard]] bool push_delays_store(struct push_call *push);

#endif
