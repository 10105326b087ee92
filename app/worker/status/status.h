/* Status pages and time series (contract 2, section 8). Entry points of routes; names come decoded
 * from the path. */
#ifndef WORKER_STATUS_H
#define WORKER_STATUS_H

#include "worker/core/route_call.h"

void status_handle_overall(const struct route_call *c);
void status_handle_queues(const struct route_call *c);
void status_handle_queue(const struct route_call *c);
void status_handle_analytics(const struct route_call *c);
void status_handle_buffers(const struct route_call *c);
void status_handle_refresh(const struct route_call *c);
void analytics_handle_system(const struct route_call *c);
void analytics_handle_workers(const struct route_call *c);
void analytics_handle_postgres(const struct route_call *c);
void analytics_handle_queue_lag(const struct route_call *c);
void analytics_handle_queue_ops(const struct route_call *c);
void analytics_handle_parked(const struct route_call *c);
void analytics_handle_retention(const struct route_call *c);

#endif
