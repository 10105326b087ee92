/* The offsets by which acks tell apart messages that share a transaction id.
 *
 * Only SQL can look up the message at any offset. A fast path checks that the offsets are those
 * that the ids alone have led to, and passes any other ack to log_ack_by_hash_v1. */
#ifndef WORKER_ACK_OFFSETS_H
#define WORKER_ACK_OFFSETS_H

#include "shm/fifo.h"
#include "shm/registry.h"
#include "worker/ack/ack_item.h"

#define ACK_OFFSET_IGNORED "offset was ignored: no message at that offset has this transactionId"

/* What SQL calls the item in its parameters and answers: see ack_key_v1. */
struct txn_hash ack_item_key(const struct ack_item *item);

bool ack_offsets_any(struct ack_item *const *items, size_t count);

/* For items that the registry has taken for a part of a batch: whether their offsets agree. If so
 * it removes them, because no id occurs twice in such a batch. */
[[nodiscard]] bool ack_offsets_confirm(struct ack_item *const *items, size_t count,
                                       const struct registry_batch *batch,
                                       const struct registry_part *part);

/* Describes the offsets in the record of an ack by hash. False unless the items have none, or
 * consecutive ones. */
[[nodiscard]] bool ack_offsets_describe(struct ack_item *const *items, size_t count,
                                        struct ack_record *record);

#endif
