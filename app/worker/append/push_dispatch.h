/* Sends what push fusion has gathered. Private. */
#ifndef WORKER_PUSH_DISPATCH_H
#define WORKER_PUSH_DISPATCH_H

#include "worker/core/worker.h"

/* Makes w->push. */
void push_dispatch_start(struct worker *w);

/* Sends the oldest ready segments now, if a statement may start. */
void push_dispatch(struct worker *w);

#endif
