/* Delays the answer to a change of a queue until every worker knows it (core/queue_list.h).
 *
 * SQL records each such change in queue_changes. A call that finds a record for one of its queues
 * waits, whoever made the change, and then deletes the record. So a record outlasts a caller that
 * dies, and a call that finds none can answer at once. */
#ifndef WORKER_CONFIRM_H
#define WORKER_CONFIRM_H

#include "worker/call/admin.h"

/* From render(), which returns the result: the call is answered with 200 and this body.
 * changes: the result of queue_changes_pending_v1 as text; empty = no wait. */
[[nodiscard]] int confirm_changes(struct admin_call *call, struct slice changes, struct buf *body);

/* The same for changes that only this host's lists can lack. The wait ends once they have them. */
[[nodiscard]] int confirm_local_changes(struct admin_call *call, struct slice changes,
                                        struct buf *body);

#endif
