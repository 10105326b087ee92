/* Hands back leases that no client will receive, so that their messages need not wait for the
 * leases to expire. A message that is handed back keeps its attempt count. */
#ifndef WORKER_POP_RETURN_H
#define WORKER_POP_RETURN_H

#include "worker/pop/pop.h"

/* Prepares a statement that ends a claim's lease. It runs on the ack lane and is retried for
 * minutes, whatever the pop's deadline. */
void pop_cleanup_init(struct pg_call *pg, struct worker *w);

/* Collects up to `most` partitions that the call has leased, or may have, under its present lease
 * id. A claim that commits at once has no leases, so nothing is sent for it. */
struct pop_return *pop_return_new(const struct pop_call *call, size_t most);

/* `queue` is a hash. A partition that is added several times in a row counts once. */
void pop_return_add(struct pop_return *back, uint64_t queue, const struct uuid *partition);

/* The leases of rows [first, last). */
struct pop_return *pop_return_of_rows(const struct pop_call *call, const PGresult *r, int first,
                                      int last);

/* These take ownership of `back`. */
void pop_return_free(struct pop_return *back);
void pop_return_send(struct pop_return *back);
/* Sends it, and goes on with then(call) whatever the outcome. */
void pop_return_await(struct pop_return *back, struct pop_call *call,
                      void (*then)(struct pop_call *call));

#endif
