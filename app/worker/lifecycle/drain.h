/* A draining host. It fails /health and ends each poll within a second. nginx has no health checks,
 * so it also declines the requests of a balancer (nginx/queen-balancer.conf), which then uses
 * another host. It still serves every other client.
 *
 * The state is a file in the run directory, so it outlasts a reload and a worker's crash.
 * The pool removes it when it starts. */
#ifndef WORKER_DRAIN_H
#define WORKER_DRAIN_H

#include "worker/core/worker.h"

/* No other answer has this status. */
enum { STATUS_DECLINED = 504 };

/* Call it before anything else looks at a request. True: it was declined. */
MUST_CHECK bool drain_declines(struct worker *w, struct request *r);

/* Call it with each heartbeat. is_busy: a request other than a health check or a scrape is open. */
void drain_tend(struct worker *w, bool is_busy);

#endif
