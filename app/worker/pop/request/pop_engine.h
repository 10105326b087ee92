/* What the worker's main loop and the maintenance switch do with pops. */
#ifndef WORKER_POP_ENGINE_H
#define WORKER_POP_ENGINE_H

#include "worker/core/worker.h"

void pop_engine_start(struct worker *w);

/* The pop lane has a free connection. */
void pop_lane_idle(void *worker);

/* Call it once a second. The keeper finds the work whose wake-up was lost. While it is stopped or
 * has no database connection, this wakes all waiters (waiters.h) instead. */
void pop_watch_keeper(struct worker *w);

/* Gives an empty answer to every long poll that is parked, or waits for a connection. */
void pop_answer_parked(struct worker *w);
/* The same for those that decline_is_due() for, so that their next poll reaches another host. */
void pop_answer_balanced(struct worker *w);
/* The same for those of a blocked subject or a suspended tenant. */
void pop_answer_blocked(struct worker *w);

#endif
