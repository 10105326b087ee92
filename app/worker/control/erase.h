/* The route that erases all that is stored of one partition. */
#ifndef WORKER_ERASE_H
#define WORKER_ERASE_H

#include "worker/core/route_call.h"

void erase_handle(const struct route_call *c);

#endif
