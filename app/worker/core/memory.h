/* Gives back the memory that large requests have left behind. */
#ifndef WORKER_MEMORY_H
#define WORKER_MEMORY_H

#include "worker/core/worker.h"

/* Call it regularly from a timer, when no scratch buffer is in use. */
void memory_trim(struct worker *w);

#endif
