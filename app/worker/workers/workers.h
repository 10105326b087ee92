/* The list of the runners and library workers; see sql/functions/workers/README.md. */
#ifndef WORKER_WORKERS_H
#define WORKER_WORKERS_H

#include "worker/core/route_call.h"

void workers_handle_list(const struct route_call *c);
void workers_handle_heartbeat(const struct route_call *c);

[[nodiscard]] bool workers_check_id(struct slice id, struct err *err);

#endif
