/* What is there and how much of it: queues, partitions, namespaces, tasks, depth, overview, and
 * clearing a queue (contract 2, section 1). Entry points of routes; names come decoded from the
 * path. */
#ifndef WORKER_RESOURCES_H
#define WORKER_RESOURCES_H

#include "worker/call/admin.h"
#include "worker/core/route_call.h"

void resources_handle_queues(const struct route_call *c);
void resources_handle_queue(const struct route_call *c);
void resources_handle_depth(const struct route_call *c);
void resources_handle_overview(const struct route_call *c);
void resources_handle_activity(const struct route_call *c);
void resources_handle_namespaces(const struct route_call *c);
void resources_handle_tasks(const struct route_call *c);
void resources_handle_partitions(const struct route_call *c);
void queue_handle_clear(const struct route_call *c);

/* The audited call that clears a whole queue (a stored name), for admin_call_start(). */
struct admin_call *queue_clear_call(struct worker *w, struct request *r, struct slice queue);

#endif
