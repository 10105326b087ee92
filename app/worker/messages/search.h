/* GET /api/v1/messages/search: finding messages by id, header or payload. */
#ifndef WORKER_SEARCH_H
#define WORKER_SEARCH_H

#include "worker/core/route_call.h"

void search_handle(const struct route_call *c);

#endif
