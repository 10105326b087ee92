/* The route table. */
#ifndef WORKER_ROUTES_H
#define WORKER_ROUTES_H

#include "worker/core/worker.h"

/* Admits or refuses a request by its head: CORS, the token and the route's access level. */
void routes_screen(struct worker *w, struct request *r);

/* Finds the route of a request and calls its handler; 404 and 405 are answered here. */
void routes_dispatch(struct worker *w, struct request *r);

#endif
