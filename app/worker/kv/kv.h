/* Key/value routes; called by routes.c. */
#ifndef WORKER_KV_H
#define WORKER_KV_H

#include "worker/core/route_call.h"

void kv_handle_batch(const struct route_call *c);
/* ns and key come from the path, decoded; the key may hold slashes. */
void kv_handle_get(const struct route_call *c);
void kv_handle_put(const struct route_call *c);
void kv_handle_delete(const struct route_call *c);
void kv_handle_namespaces(const struct route_call *c);
void kv_handle_list(const struct route_call *c);

#endif
