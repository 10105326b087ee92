/* GET /health and GET /status. */
#ifndef WORKER_HEALTH_H
#define WORKER_HEALTH_H

#include "worker/core/route_call.h"

void health_handle(const struct route_call *c);
void status_handle(const struct route_call *c);

#endif
