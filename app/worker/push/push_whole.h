/* Pushes to queues with maxSize. Such a request has to be stored or refused whole, so it comes here
 * if it has several segments, or if the fusion has turned it back (README.md). */
#ifndef WORKER_PUSH_WHOLE_H
#define WORKER_PUSH_WHOLE_H

#include "worker/push/push_settle.h"

/* After the push lane exists. */
void push_whole_start(struct worker *w);

/* Takes the pending items of a request that has no item under way, and later settles them. With
 * push->spools they go to the spool if there is room. */
void push_whole_add(struct push_call *push);

#endif
