/* Starts pops. That of a filtered group is an ordinary call on the group's hidden queue, after the
 * wait of wait/filter_wait.h.
 *
 * A pop without `where` starts as a plain one, unless the worker's list names its group. If SQL
 * knows better, the call ends with POP_MOVED. */
#ifndef WORKER_POP_FILTER_H
#define WORKER_POP_FILTER_H

#include "worker/core/worker.h"
#include "worker/pop/pop_types.h"

/* Whether the pop is known to have a filtered group. */
bool pop_filter_applies(const struct worker *w, const struct pop_params *params);

/* As pop_call_start(), for any group. The texts of the params must live as long as the request,
 * except for those of a list. */
void pop_filter_start(struct worker *w, struct request *client, const struct pop_params *params,
                      struct pop_caller *caller);

/* Repeats a call that has ended with POP_MOVED. params: of pop_params_for_answer(). */
void pop_filter_repeat(struct worker *w, struct request *client, const struct pop_params *params,
                       const struct pop_result *moved, struct pop_caller *caller);

#endif
