/* The route table. */
#ifndef WORKER_ROUTES_H
#define WORKER_ROUTES_H

#include "worker/core/worker.h"

/* Finds the route of a request and calls its handler; 404 and 405 are answered here. */
void routes_dispatch(struct worker *w, struct request *r);

#endif
