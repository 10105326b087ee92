/* The feed: a tenant's stored messages in one order. sql/functions/feed/README.md has the rules. */
#ifndef WORKER_FEED_H
#define WORKER_FEED_H

#include "worker/core/route_call.h"

void feed_handle(const struct route_call *c);

#endif
