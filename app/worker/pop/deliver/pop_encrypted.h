/* Keeps messages that a worker cannot decrypt from being lost.
 *
 * Such a pop hands its leases back, and fails or skips the queue (claim/pop_skips.h). An autoAck
 * claim would have nothing to hand back, so PostgreSQL refuses it when it meets an encrypted
 * message. From then on the worker leases for the autoAck pops of that queue, and commits once it
 * has decrypted the batch (commits_late). */
#ifndef WORKER_POP_ENCRYPTED_H
#define WORKER_POP_ENCRYPTED_H

#include "worker/pop/deliver/pop_rows.h"

/* Whether a claim was refused because an autoAck pop met an encrypted message. */
bool pop_encrypted_needs_lease(const struct pg_outcome *outcome);

/* Remembers that refusal for the call's queues, or its namespace. */
void pop_encrypted_remember(const struct pop_call *call);

/* Whether the call has autoAck, and its queues are remembered. */
bool pop_encrypted_commits_late(const struct pop_call *call);

/* Commits the claim in rows first to last - 1, and then answers the client. The caller frees the
 * call. */
void pop_encrypted_commit(const struct pop_call *call, const PGresult *r, int first, int last,
                          const struct pop_result *result);

#endif
