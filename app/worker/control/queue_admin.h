/* Routes that configure and delete a queue. */
#ifndef WORKER_QUEUE_ADMIN_H
#define WORKER_QUEUE_ADMIN_H

#include "worker/core/route_call.h"

void configure_handle(const struct route_call *c);
void queue_handle_delete(const struct route_call *c);

#endif
