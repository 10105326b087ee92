/* The push route. README.md lists its files. */
#ifndef WORKER_PUSH_H
#define WORKER_PUSH_H

#include "worker/core/route_call.h"

void push_handle(const struct route_call *c);

#endif
