/* The Prometheus families with a route label. */
#ifndef WORKER_PROMETHEUS_ROUTES_H
#define WORKER_PROMETHEUS_ROUTES_H

#include "base/buf.h"
#include "shm/shm.h"

/* Appends the counts by status and the duration histogram of every route that has been used. */
void prometheus_put_routes(const struct shm *shm, struct buf *out);

#endif
