/* Pops whose subscriptionFrom is invalid. A registered group does not use the value, so only a pop
 * of a new group is refused. */
#ifndef WORKER_POP_REGISTERED_H
#define WORKER_POP_REGISTERED_H

#include "worker/pop/pop.h"

/* Takes a call that has not started. If each group is registered on its queue, or on any queue with
 * its labels, `error` becomes a warning and start() runs. Otherwise the call ends in POP_INVALID.
 * `error` must live as long as the request. */
void pop_registered_require(struct pop_call *call, const char *error,
                            void (*start)(struct pop_call *call));

#endif
