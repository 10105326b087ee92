/* Keeps messages that a worker cannot decrypt from being lost.
 *
 * Such a pop hands its leases back and fails. An autoAck claim has already moved its cursors, so
 * they are moved back. Retention could strike between the two steps, and consumers retry at a high
 * rate. After its first failure the worker therefore leases for autoAck pops too, and commits once
 * it has decrypted the batch (pop_call.commits_late).
 *
 * Both functions answer call->r when their statement has ended. The caller frees the call. */
#ifndef WORKER_POP_SETTLE_H
#define WORKER_POP_SETTLE_H

#include "worker/pop/pop.h"

/* Undoes the claim in rows first to last - 1, and answers 503 with the reason. */
void pop_settle_undo(const struct pop_call *call, const PGresult *r, int first, int last,
                     const char *reason);

/* Commits that claim, and answers 200. Takes the bytes out of body. */
void pop_settle_commit(const struct pop_call *call, const PGresult *r, int first, int last,
                       struct buf *body);

#endif
