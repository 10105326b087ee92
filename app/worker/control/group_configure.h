/* The route that sets the options of one consumer group in a queue. */
#ifndef WORKER_GROUP_CONFIGURE_H
#define WORKER_GROUP_CONFIGURE_H

#include "worker/core/route_call.h"

void group_handle_configure(const struct route_call *c);

#endif
