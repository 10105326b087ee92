/* maxSize for the spool, where PostgreSQL cannot decide: until the spool has drained, a worker puts
 * at most maxSize messages of a queue there. */
#ifndef WORKER_PUSH_SPOOL_LIMIT_H
#define WORKER_PUSH_SPOOL_LIMIT_H

#include "worker/append/push_room.h"

/* Counts the messages as spooled, or else none of them: then it fills the refusal. */
[[nodiscard]] bool push_spool_limit_take(struct worker *w, const struct push_demand *demand,
                                         struct push_refusal *refusal);

#endif
