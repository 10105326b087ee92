/* Items with delaySeconds or deliverAt. Each becomes a timer whose key is its transaction id. It is
 * never spooled, and the option spread applies when it fires. */
#ifndef WORKER_PUSH_DELAY_H
#define WORKER_PUSH_DELAY_H

#include "worker/push/push.h"
#include "worker/timers/timer_ops.h"

#define PUSH_KEY_TAKEN                                                                             \
    "transactionId is the key of a waiting timer for another partition or message"

/* For a complete item: if the two members ask for a delay, sets item->timer and PUSH_DELAYED.
 * Returns 0 or the HTTP status of the refusal. */
MUST_CHECK int push_delay_parse(const struct worker *w, struct arena *arena,
                                struct json_value delay_seconds, struct json_value deliver_at,
                                size_t payload_bytes, struct push_item *item, struct err *err);

/* Whether the item has a timer to store. */
static inline bool push_item_is_delayed(const struct push_item *item)
{
    return item->timer != NULL && item->leader == NULL;
}

/* Appends the timers of such items, in their order, and counts them in ops->pushed. */
void push_delays_collect(struct arena *arena, const struct push_item *items, size_t count,
                         struct timer_ops *ops);

/* Stores the request's delayed items and gives each its status. Then it calls next(), from within
 * if there are none. If PostgreSQL does not decide, it answers the request instead. */
void push_delays_store(struct push_request *push, void (*next)(struct push_request *push));

#endif
