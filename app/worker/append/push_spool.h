/* Where pushed items go that PostgreSQL cannot take: the host's spool (app/log/spool.h). */
#ifndef WORKER_PUSH_SPOOL_H
#define WORKER_PUSH_SPOOL_H

#include "worker/append/push_settle.h"

[[nodiscard]] bool push_spool_start(struct worker *w, struct err *err);
/* After the loop has ended. What was not written yet was not answered either. */
void push_spool_stop(struct worker *w);

/* Whether the call may use the spool; if not, its spool_bar says why. A push through a peer would
 * overtake a spooled one. So a host with peers spools a call that has an ordered item only in
 * maintenance, or as a balancer's last resort. The first answer holds for the whole call. */
bool push_spool_admits(struct push_call *push);

/* Settles the item as PUSH_BUFFERED once its record is durable, together with all others of this
 * round; as `otherwise` (PUSH_FAILED, PUSH_UNKNOWN) when it cannot be written, or the call is not
 * admitted. Never from within.
 *
 * The item of a balancer's request is withheld at first, because a later push through another host
 * would overtake it. The call is then declined, unless another of its items may be stored. */
void push_spool_add(struct worker *w, struct push_item *item, enum push_status otherwise);
/* The same for all pending items of the request, which count as unsettled already. */
void push_spool_pending(struct push_call *push);
/* Spools the withheld items of a call that cannot be declined, and has no item under way. */
void push_spool_withheld(struct push_call *push);
/* Whether everything that this worker has spooled is in the log. */
bool push_spool_is_drained(const struct worker *w);

#endif
