/* Group commit: several transactions are merged into one, which takes the same statement and the
 * same locks as any other. Its outcome is recorded and retried under an id of its own, and leaves
 * the ids of its members unused. */
#ifndef WORKER_TRANSACTION_MERGE_H
#define WORKER_TRANSACTION_MERGE_H

#include "worker/transaction/transaction_types.h"

/* Fills t->limit.member, which tells the batcher what the transaction may be merged with. */
void transaction_member_init(struct transaction *t);

/* Returns one transaction with the operations of all members, and its `pg` prepared. */
struct transaction *transaction_merge(struct batch *batch);

/* The member that the detail of a rollback points to, or NULL. */
const struct batch_member *transaction_culprit(const struct transaction *merged,
                                               struct slice detail);

#endif
