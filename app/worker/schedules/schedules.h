/* The routes of schedules, which push a message at recurring times. */
#ifndef WORKER_SCHEDULES_H
#define WORKER_SCHEDULES_H

#include "worker/core/route_call.h"

void schedules_handle_put(const struct route_call *c);
void schedules_handle_get(const struct route_call *c);
void schedules_handle_delete(const struct route_call *c);
void schedules_handle_pause(const struct route_call *c);
void schedules_handle_resume(const struct route_call *c);
void schedules_handle_run(const struct route_call *c);
void schedules_handle_list(const struct route_call *c);
void schedules_handle_list_queue(const struct route_call *c);

#endif
