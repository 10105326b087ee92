/* Sends what push fusion has gathered. */
#ifndef WORKER_PUSH_DISPATCH_H
#define WORKER_PUSH_DISPATCH_H

#include "worker/core/worker.h"

enum { PUSH_LOCK_MS = 1000 }; /* a flush waits so long for a partition that others have locked */

/* Makes w->push. */
void push_dispatch_start(struct worker *w);

/* Sends the oldest ready segments now, if a statement may start. */
void push_dispatch(struct worker *w);
/* The same at the end of the round: another worker's turn has ended. */
void push_dispatch_soon(struct worker *w);
/* The push lane has a free connection. */
void push_dispatch_lane_idle(void *owner);

#endif
