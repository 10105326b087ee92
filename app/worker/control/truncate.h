/* Deleting the messages of a partition that precede an offset. */
#ifndef WORKER_TRUNCATE_H
#define WORKER_TRUNCATE_H

#include "worker/core/route_call.h"

void truncate_handle(const struct route_call *c);

#endif
