/* Restores the purged hashes that an ack needs. Only a worker can open a segment, so SQL names the
 * gaps, the worker fills them, and the ack runs again (sql/functions/restore/README.md). */
#ifndef WORKER_ACK_RESTORE_H
#define WORKER_ACK_RESTORE_H

#include "worker/core/worker.h"

/* failure: the outcome of the statement that failed, or NULL when the gaps are filled. */
typedef void ack_restore_done(struct pg_call *ack, const struct pg_outcome *failure);

/* Uses the lane, line and deadline of `ack`. gaps: JSON for log_restore_read_v1; it is copied. */
void ack_restore_start(struct worker *w, struct request *r, struct pg_call *ack, struct slice gaps,
                       ack_restore_done *done);

#endif
