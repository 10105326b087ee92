/* GET and POST /api/v1/system/kv-timers: the operator's switches of key/value and timers. */
#ifndef WORKER_SWITCHES_H
#define WORKER_SWITCHES_H

#include "worker/core/route_call.h"

void switches_handle_get(const struct route_call *c);
void switches_handle_set(const struct route_call *c);

#endif
