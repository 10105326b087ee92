/* Ending a lease on an admin's request. */
#ifndef WORKER_LEASE_END_H
#define WORKER_LEASE_END_H

#include "worker/core/route_call.h"

void lease_handle_end(const struct route_call *c);

#endif
