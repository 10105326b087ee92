/* The push route. It reads items with worker/items, and stores them with worker/append. */
#ifndef WORKER_PUSH_H
#define WORKER_PUSH_H

#include "worker/core/route_call.h"

void push_handle(const struct route_call *c);

#endif
