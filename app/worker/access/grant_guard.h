/* Decides which routes a request's grants admit, and which grants then apply. */
#ifndef WORKER_GRANT_GUARD_H
#define WORKER_GRANT_GUARD_H

#include "worker/access/tenancy.h"

/* Sets *layers to those of the token and of X-Queen-Scope. False: refused and answered. */
[[nodiscard]] bool grant_guard_admit(const struct route_call *c, enum reach reach,
                                     struct grant_layers *layers);

#define QUERY_NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The first step of a BY_GRANT route that tells a consumer about one queue: that in its path, or
 * else in its query. The handler then runs as for a queues claim. If the caller only consumes the
 * queue, SQL shows it that queue alone, and only its own groups. group_parameters are the query's
 * names for the group, in the handler's order. With NULL, a consumer of any group is admitted.
 * False: refused and answered. */
[[nodiscard]] bool grant_guard_admit_consumer(const struct route_call *c,
                                              const char *const *group_parameters);

#endif
