/* Pushes that must be stored or refused whole (README.md): those with a condition, and those to a
 * queue with maxSize that have several segments or that the fusion has turned back. */
#ifndef WORKER_PUSH_WHOLE_H
#define WORKER_PUSH_WHOLE_H

#include "worker/append/push_settle.h"

/* After the push lane exists. */
void push_whole_start(struct worker *w);

/* Takes the pending items of a request that has no item under way, and later settles them. With
 * push->spools they go to the spool if there is room. */
void push_whole_add(struct push_call *push);

#endif
