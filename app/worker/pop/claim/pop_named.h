/* Claims of the partitions that the ready board names. They need no search, so they are the
 * cheapest claims that a pop can send. */
#ifndef WORKER_POP_NAMED_H
#define WORKER_POP_NAMED_H

#include "worker/pop/pop.h"

/* Sets up POP_LINE_BOARD. */
void pop_named_start(struct pop_engine *engine);

#endif
