/* Dead letters: replay by id or by address, purge (contract 2, section 3). Entry points of routes;
 * path parts come decoded. */
#ifndef WORKER_DLQ_H
#define WORKER_DLQ_H

#include "worker/core/route_call.h"

/* The query parameters that select dead letters for the listing and the purge; NULL-terminated. */
extern const char *const dlq_filters[];

/* POST /api/v1/dlq/:id/replay; the body may name a destination. */
void dlq_handle_replay(const struct route_call *c);
/* POST /api/v1/messages/:partitionId/:transactionId/retry: the newest of the address. */
void dlq_handle_retry(const struct route_call *c);
void dlq_handle_list(const struct route_call *c);
void dlq_handle_purge(const struct route_call *c);

#endif
