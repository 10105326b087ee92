/* Which transactions may be merged. A kind of operation that is not named here runs alone. */
#ifndef WORKER_TRANSACTION_MERGEABLE_H
#define WORKER_TRANSACTION_MERGEABLE_H

#include "worker/transaction/transaction_types.h"

bool transaction_can_merge(const struct transaction *t);

/* The lease that a cursor's acks need; empty if none or unknown. A merged transaction states it
 * for each cursor, so that no member acks with a lease that only its neighbour named. */
struct slice transaction_cursor_lease(const struct txn_request *req, const struct txn_cursor *c);

#endif
