/* Decides which routes a request's grants admit, and which grants then apply. */
#ifndef WORKER_GRANT_GUARD_H
#define WORKER_GRANT_GUARD_H

#include "worker/access/tenancy.h"

/* Sets *layers to those of the token and of X-Queen-Scope. False: refused and answered. */
[[nodiscard]] bool grant_guard_admit(const struct route_call *c, enum reach reach,
                                     struct grant_layers *layers);

#endif
