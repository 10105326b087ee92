/* Pops whose subscriptionFrom is invalid. A registered group does not use the value, so only a pop
 * of a new group is refused. */
#ifndef WORKER_POP_REGISTERED_H
#define WORKER_POP_REGISTERED_H

#include "worker/pop/pop.h"

/* Runs then() for a call that has not started. If each of its groups is registered on its queue, or
 * on any queue with its labels, `error` becomes a warning and `refusal` is NULL. `error` must live
 * as long as the client's request. */
void pop_registered_check(struct pop_call *call, const char *error,
                          void (*then)(struct pop_call *call, const struct pop_result *refusal));

#endif
