/* How the steps that store items report to their call. */
#ifndef WORKER_PUSH_SETTLE_H
#define WORKER_PUSH_SETTLE_H

#include "worker/append/push_call.h"

/* After the last item, the call resumes. PUSH_PENDING turns the item back, for another try. */
static inline void push_item_settle(struct push_item *item, enum push_status status)
{
    struct push_call *push = item->request;
    item->status = status;
    push->turned_back |= status == PUSH_PENDING;
    if (--push->unsettled == 0)
        push->resume(push);
}

#endif
