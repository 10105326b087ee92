/* The routes that block a subject or suspend a tenant. access/README.md has the rules. */
#ifndef WORKER_BLOCKS_H
#define WORKER_BLOCKS_H

#include "worker/core/route_call.h"

void blocks_handle_list(const struct route_call *c);
void blocks_handle_add(const struct route_call *c);
void blocks_handle_delete(const struct route_call *c);

void suspensions_handle_list(const struct route_call *c);
void suspensions_handle_set(const struct route_call *c);

#endif
