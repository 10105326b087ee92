/* Applies the list of blocks to the requests that were admitted before it changed. */
#ifndef WORKER_BLOCKING_H
#define WORKER_BLOCKING_H

#include "worker/core/worker.h"

/* Call it with each answer of the lists. It ends the polls that are blocked or suspended, and tells
 * the keeper once no suspended tenant has a request here. */
void blocking_tend(struct worker *w, uint64_t asked_ms);

#endif
