/* The pop of a filtered group: an ordinary call on the group's hidden queue, after the wait of
 * wait/filter_wait.h.
 *
 * A pop without `where` starts as a plain one, unless the worker's list names its group. SQL then
 * refuses it with POP_FILTERED. */
#ifndef WORKER_POP_FILTER_H
#define WORKER_POP_FILTER_H

#include "worker/core/worker.h"
#include "worker/pop/pop_types.h"

/* Whether the pop is known to need pop_filter_start(). */
bool pop_filter_applies(const struct worker *w, const struct pop_params *params);

/* Whether a call that has ended with this result must be repeated by pop_filter_start(). */
static inline bool pop_filter_is_needed(const struct pop_params *params,
                                        const struct pop_result *result)
{
    return result->outcome == POP_FILTERED && params->kind != POP_OF_LIST;
}

/* As pop_call_start(), for a pop of one queue or partition. It serves a plain group too. The texts
 * of the params must live as long as the request. */
void pop_filter_start(struct worker *w, struct request *client, const struct pop_params *params,
                      struct pop_caller *caller);

#endif
