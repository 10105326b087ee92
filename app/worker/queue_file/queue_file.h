/* The routes of queue files, which describe queues' options and schedules
 * (docs/recipes/queue-file.md). */
#ifndef WORKER_QUEUE_FILE_H
#define WORKER_QUEUE_FILE_H

#include "worker/core/route_call.h"

void queue_file_handle_export(const struct route_call *c);
void queue_file_handle_apply(const struct route_call *c);

#endif
