/* GET /api/v1/resources/queue-options: what each option of a queue is. */
#ifndef WORKER_QUEUE_OPTIONS_H
#define WORKER_QUEUE_OPTIONS_H

#include "worker/core/route_call.h"

void queue_options_handle(const struct route_call *c);

#endif
