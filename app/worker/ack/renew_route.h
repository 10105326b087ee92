/* The route that renews a lease. */
#ifndef WORKER_RENEW_ROUTE_H
#define WORKER_RENEW_ROUTE_H

#include "worker/core/route_call.h"

void lease_handle_extend(const struct route_call *c);

#endif
