/* How the steps that store items report to their call. */
#ifndef WORKER_PUSH_SETTLE_H
#define WORKER_PUSH_SETTLE_H

#include "worker/push/push_call.h"

/* For a call that has no item under way: runs its next step, or ends it. */
void push_continue(struct push_call *push);

/* After the last item, the call continues. PUSH_PENDING turns the item back: the call then goes to
 * its `again`. */
void push_item_settle(struct push_item *item, enum push_status status);

#endif
