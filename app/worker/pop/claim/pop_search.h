/* Claims for which SQL searches the partitions. They can serve any pop. */
#ifndef WORKER_POP_SEARCH_H
#define WORKER_POP_SEARCH_H

#include "worker/pop/pop.h"

/* Sets up POP_LINE_SEARCH, POP_LINE_LISTS and POP_LINE_LARGE. */
void pop_search_start(struct pop_engine *engine);

#endif
