/* Queues that a pop of several leaves out, because this worker cannot decrypt their next message.
 * All pops of the same queues and groups skip them for some seconds, so that they seldom take the
 * message away from a host that has its key. Nothing is skipped if no queue would be left. */
#ifndef WORKER_POP_SKIPS_H
#define WORKER_POP_SKIPS_H

#include "worker/pop/pop.h"

struct pop_skips;

/* NULL: the call skips nothing. Valid until the event loop goes on. */
const struct pop_skips *pop_skips_of(const struct pop_call *call);

/* `skips` may be NULL; `queue` is a hash. */
bool pop_skips_have(const struct pop_skips *skips, uint64_t queue);

/* The call has met such a message in the queue, a stored name. False: it has no other to try. */
[[nodiscard]] bool pop_skips_add(const struct pop_call *call, struct slice queue,
                                 const char *reason);

/* Before each claim: warns the client, and turns a search of a whole list into one of the rest. */
void pop_skips_apply(struct pop_call *call);

/* Binds the names, or NULL. */
void pop_skips_bind(const struct pop_call *call, struct pg_params *params);

#endif
