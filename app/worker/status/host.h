/* What this host's shared memory says, without the database: GET /metrics and
 * /api/v1/system/shared-state (contract 2, section 8). */
#ifndef WORKER_HOST_H
#define WORKER_HOST_H

#include "worker/core/route_call.h"

/* How long the oldest living process of the instance runs. */
uint64_t host_age_ms(struct shm *shm);

void metrics_handle_json(const struct route_call *c);
void shared_state_handle(const struct route_call *c);

#endif
