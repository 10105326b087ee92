/* Timer routes; called by routes.c. Names come from the path, decoded; a key may hold slashes. */
#ifndef WORKER_TIMERS_H
#define WORKER_TIMERS_H

#include "worker/core/route_call.h"

void timers_handle_batch(const struct route_call *c);
void timers_handle_get(const struct route_call *c);
void timers_handle_cancel(const struct route_call *c);
void timers_handle_list(const struct route_call *c);

#endif
