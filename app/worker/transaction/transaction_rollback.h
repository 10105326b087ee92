/* Reads the detail of a rollback, to find the operation that has caused it. */
#ifndef WORKER_TRANSACTION_ROLLBACK_H
#define WORKER_TRANSACTION_ROLLBACK_H

#include "worker/transaction/transaction_types.h"

/* Marks the duplicates. True: the rollback is not final, because all are links, or because they
 * bar a partition (push_conditions_bar()). */
[[nodiscard]] bool transaction_mark_duplicates(struct transaction *t, struct slice detail);
/* In the request's arena. */
struct push_conflict *transaction_read_conflict(const struct transaction *t, struct slice detail);

/* These write the text of t->result.refusal. */
void transaction_blame_ack(struct transaction *t, struct slice error, struct slice detail);
void transaction_blame_duplicate(struct transaction *t, struct slice detail);
/* Sets the whole refusal, if a PUSH_DUPLICATE item was pushed and not only linked. */
[[nodiscard]] bool transaction_blame_repeat(struct transaction *t);

/* The index of the item's operation. */
size_t transaction_entry_of(const struct transaction *t, const struct push_item *item);

#endif
