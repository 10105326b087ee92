/* POST /api/v1/tokens: mints a client token from the caller's own. */
#ifndef WORKER_TOKENS_H
#define WORKER_TOKENS_H

#include "worker/core/route_call.h"

void tokens_handle_mint(const struct route_call *c);

#endif
