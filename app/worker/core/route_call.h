/* What a route's handler is given. */
#ifndef WORKER_ROUTE_CALL_H
#define WORKER_ROUTE_CALL_H

#include "auth/caller.h"
#include "worker/core/worker.h"

enum { ROUTE_MAX_NAMES = 3 };

/* The struct is valid until the handler returns. Its slices live as long as the request. */
struct route_call {
    struct worker *w;
    struct request *r;
    const struct caller *caller;         /* lives as long as the request */
    struct slice names[ROUTE_MAX_NAMES]; /* the path's variable parts, decoded */
};

#endif
