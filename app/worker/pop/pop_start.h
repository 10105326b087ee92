/* From a pop's parameters to a call that is under way. */
#ifndef WORKER_POP_START_H
#define WORKER_POP_START_H

#include "worker/pop/pop_params.h"

/* An idle call, whose deadline_timer is not set yet. */
struct pop_call *pop_call_new(struct worker *w, struct request *r, const struct pop_params *p);

/* Ends in the request's answer, or drops the request when its client leaves. */
void pop_start(struct worker *w, struct request *r, const struct pop_params *p);

#endif
