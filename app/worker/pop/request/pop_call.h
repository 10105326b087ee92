/* A pop as a typed call. It knows nothing of HTTP: the client's request is only its context, and
 * the caller answers that. pop_call.c tells the life of a call. */
#ifndef WORKER_POP_CALL_H
#define WORKER_POP_CALL_H

#include "worker/pop/pop.h"

/* Parks the client's request, which frees its body, and replaces its state. If the client leaves,
 * the request ends without done(), and leases are handed back. The params are copied. */
void pop_call_start(struct worker *w, struct request *client, const struct pop_params *params,
                    struct pop_caller *caller);

/* For pop_next.c, whose request must not be parked: an idle call, which the statement of an ack may
 * take. One of the next two functions must follow. */
struct pop_call *pop_call_new(struct worker *w, struct request *client,
                              const struct pop_params *params, struct pop_caller *caller);

/* Arms the call's deadline, and starts an attempt if the call is still idle. */
void pop_call_run(struct pop_call *call);

/* Ends a call that no statement refers to, without an answer. */
void pop_call_free(struct pop_call *call);

/* For pop_engine.c: the handlers of events, and the event `interrupt` for a queued or parked call.
 */
extern const struct pop_events pop_call_events;
void pop_call_interrupt(struct pop_call *call);

/* For pop_holders_start(): the calls go on whose consumers' names are stored by now. */
void pop_calls_named(struct worker *w);

#endif
