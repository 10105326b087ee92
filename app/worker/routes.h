/* The route table. */
#ifndef WORKER_ROUTES_H
#define WORKER_ROUTES_H

#include "worker/core/worker.h"

/* Admits or refuses a request by its head: CORS, the token, the route's access level and the load.
 */
void routes_screen(struct worker *w, struct request *r);

/* The last step of screening, for a request that has passed the gate. */
void routes_admit(struct request *r);

/* Calls the handler of a screened request; 404 and 405 are answered here. */
void routes_dispatch(struct request *r);

#endif
