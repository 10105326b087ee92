/* The routes that acknowledge messages. */
#ifndef WORKER_ACK_ROUTE_H
#define WORKER_ACK_ROUTE_H

#include "worker/core/route_call.h"

void ack_handle_single(const struct route_call *c);
void ack_handle_batch(const struct route_call *c);

#endif
