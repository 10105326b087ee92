/* Claims for which SQL searches the partitions. */
#ifndef WORKER_POP_CLAIM_H
#define WORKER_POP_CLAIM_H

#include "worker/pop/pop.h"

/* Sets up the engine's searched, discovery and large lines. */
void pop_claim_start(struct pop_engine *engine);

#endif
