/* The parts of answers that all routes with items share. */
#ifndef WORKER_ITEM_RENDER_H
#define WORKER_ITEM_RENDER_H

#include "worker/append/push_call.h"

/* Answers a call that was not settled, or that `lacks_spool`. */
void push_call_refuse(const struct push_call *push, enum push_outcome outcome);

/* Appends the member `offset` to an item's result, if its message is in the log. With a condition,
 * `ts` and `partitionId` follow. */
void push_write_offset(struct buf *out, const struct push_item *item);

/* The HTTP status of a fault; 0 for PUSH_VALID. */
static inline int push_fault_status(enum push_fault fault)
{
    static const int statuses[] = {
        [PUSH_INVALID] = 400, [PUSH_FORBIDDEN] = 403, [PUSH_TOO_LARGE] = 413};
    return statuses[fault];
}

void push_refusal_answer(const struct push_refusal *refusal, struct request *r);

/* Appends the members queue, partition and expectedOffset to an answer, and then nextOffset,
 * expectedPartitionId or previousTs. */
void push_conflict_write(const struct push_conflict *conflict, struct buf *out);

/* True: push_items_keyless() or push_items_oversized() has found an item, and r was answered. */
[[nodiscard]] bool push_items_refuse(const struct worker *w, struct request *r,
                                     const struct push_item *items, size_t count);

#endif
