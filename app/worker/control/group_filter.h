/* Changes the condition of a filtered group. */
#ifndef WORKER_GROUP_FILTER_H
#define WORKER_GROUP_FILTER_H

#include "worker/core/route_call.h"

/* Whether a request to the subscription route has the member `where`. Beside a time, null counts
 * as absent. */
bool group_filter_is_asked(struct request *r);

/* Answers such a request. */
void group_filter_change(const struct route_call *c);

#endif
