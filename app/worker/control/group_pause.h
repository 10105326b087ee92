/* Pausing and resuming one consumer group in a queue. */
#ifndef WORKER_GROUP_PAUSE_H
#define WORKER_GROUP_PAUSE_H

#include "worker/core/route_call.h"

void group_handle_pause(const struct route_call *c);
void group_handle_resume(const struct route_call *c);

#endif
