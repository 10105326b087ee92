/* Which failures of a statement are worth another try. */
#ifndef PG_RETRY_H
#define PG_RETRY_H

#include "pg/lane.h"

/* The outcome is unknown, or the server refused for a reason that passes: serialisation failure or
 * deadlock (class 40), resources (53), operator intervention and start-up (57), lock not available
 * (55), connection (08), a read-only session during a failover (25). PostgreSQL manual, appendix A.
 * Only for statements that may be repeated when the first try did commit. */
bool pg_outcome_may_pass(const struct pg_outcome *outcome);

/* Whether the refusal is about what was sent, and not about the server's state: data (class 22),
 * integrity (23), a limit (54), an exception of a trigger (P0). */
bool pg_outcome_blames_data(const struct pg_outcome *outcome);

/* 53100. It may pass, but not soon enough for a client to wait. */
bool pg_outcome_is_disk_full(const struct pg_outcome *outcome);

/* The statement ran into its lock timeout. */
bool pg_outcome_is_blocked(const struct pg_outcome *outcome);

/* Pause before the next try, after so many (counted here): 50 ms at first, up to a second, so that
 * a refusal that lasts, by a full disk for instance, does not become a load. */
uint64_t pg_retry_ms(unsigned *tries);

#endif
