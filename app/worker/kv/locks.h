/* Locks and semaphores. A permit is a key/value row, and its version is the fencing token. */
#ifndef WORKER_LOCKS_H
#define WORKER_LOCKS_H

#include "worker/core/route_call.h"

void locks_handle(const struct route_call *c);

#endif
