/* GET /api/v1/flows/:key: the counts of a key, and a page of its jobs. */
#ifndef WORKER_FLOW_SHOW_H
#define WORKER_FLOW_SHOW_H

#include "worker/core/route_call.h"

void flow_handle_get(const struct route_call *c);

#endif
