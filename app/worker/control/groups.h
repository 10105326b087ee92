/* Consumer groups: listings, subscriptions, seeks, deletion (contract 2, section 2). Entry points
 * of routes; names come decoded from the path. */
#ifndef WORKER_GROUPS_H
#define WORKER_GROUPS_H

#include "worker/core/route_call.h"

void groups_handle_list(const struct route_call *c);
void groups_handle_lagging(const struct route_call *c);
void group_handle_detail(const struct route_call *c);
void group_handle_subscription(const struct route_call *c);
void group_handle_seek_queue(const struct route_call *c);
void group_handle_seek_partition(const struct route_call *c);
void group_handle_delete(const struct route_call *c);
void group_handle_delete_queue(const struct route_call *c);

#endif
