/* Ephemeral queues: bounded queues in unlogged tables (docs/queues.md). */
#ifndef WORKER_EPHEMERAL_H
#define WORKER_EPHEMERAL_H

#include "worker/core/route_call.h"

void ephemeral_handle_push(const struct route_call *c);
void ephemeral_handle_pop(const struct route_call *c);
void ephemeral_handle_ack(const struct route_call *c);

void ephemeral_handle_configure(const struct route_call *c);
void ephemeral_handle_reset(const struct route_call *c);
void ephemeral_handle_delete(const struct route_call *c);
void ephemeral_handle_list(const struct route_call *c);
void ephemeral_handle_depth(const struct route_call *c);

#endif
