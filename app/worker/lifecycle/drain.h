/* A draining host. It fails /health and ends each poll within a second. It also declines the
 * requests of a balancer (core/decline.h), but still serves every other client.
 *
 * The state is a file in the run directory, so it outlasts a reload and a worker's crash.
 * The pool removes it when it starts. */
#ifndef WORKER_DRAIN_H
#define WORKER_DRAIN_H

#include "worker/core/worker.h"

/* Call it with each heartbeat. is_busy: a request other than a health check or a scrape is open. */
void drain_tend(struct worker *w, bool is_busy);

#endif
