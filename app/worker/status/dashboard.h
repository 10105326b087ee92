/* Reports that exist mainly for the dashboard. */
#ifndef WORKER_DASHBOARD_H
#define WORKER_DASHBOARD_H

#include "worker/core/route_call.h"

void dashboard_handle_attention(const struct route_call *c);
void dashboard_handle_timers(const struct route_call *c);
void dashboard_handle_leases(const struct route_call *c);

#endif
