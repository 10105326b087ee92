/* POST /api/v1/transaction. README.md has the rules. */
#ifndef WORKER_TRANSACTION_H
#define WORKER_TRANSACTION_H

#include "worker/core/route_call.h"

/* After the transaction lane exists. */
void transaction_limiter_start(struct worker *w);

void transaction_handle(const struct route_call *c);

#endif
