/* GET /api/v1/resources/queues/:queue/why: what keeps a queue's messages from moving. */
#ifndef WORKER_WHY_H
#define WORKER_WHY_H

#include "worker/core/route_call.h"

void why_handle(const struct route_call *c);

#endif
