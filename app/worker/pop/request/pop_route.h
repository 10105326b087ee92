/* The handlers of the pop routes. */
#ifndef WORKER_POP_ROUTE_H
#define WORKER_POP_ROUTE_H

#include "worker/core/route_call.h"

void pop_handle_queue(const struct route_call *c);
void pop_handle_partition(const struct route_call *c);
void pop_handle_list(const struct route_call *c);
void pop_handle_discovery(const struct route_call *c);

#endif
