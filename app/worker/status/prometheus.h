/* GET /metrics/prometheus. */
#ifndef WORKER_PROMETHEUS_H
#define WORKER_PROMETHEUS_H

#include "worker/core/route_call.h"

void metrics_handle_prometheus(const struct route_call *c);

#endif
