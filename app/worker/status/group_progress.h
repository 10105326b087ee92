/* One consumer group in one queue: its partitions, and its lag over time. */
#ifndef WORKER_GROUP_PROGRESS_H
#define WORKER_GROUP_PROGRESS_H

#include "worker/core/route_call.h"

void group_progress_handle(const struct route_call *c);
void group_progress_handle_lag(const struct route_call *c);

#endif
