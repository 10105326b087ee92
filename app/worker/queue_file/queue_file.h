/* The routes of queue files, which describe queues' options and schedules
 * (docs/recipes/queue-file.md). */
#ifndef WORKER_QUEUE_FILE_H
#define WORKER_QUEUE_FILE_H

#include "worker/core/route_call.h"

void queue_file_handle_export(const struct route_call *c);
void queue_file_handle_apply(const struct route_call *c);

/* The definitions of tasks have the same form (sql/functions/definitions/README.md). */
void definitions_handle_apply(const struct route_call *c);
void definitions_handle_create(const struct route_call *c);

/* POST /api/v1/workers/:id/definitions */
void definitions_handle_worker(const struct route_call *c);

#endif
