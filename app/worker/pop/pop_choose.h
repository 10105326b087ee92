/* Chooses how a call is served, from what the ready board knows of its queues. */
#ifndef WORKER_POP_CHOOSE_H
#define WORKER_POP_CHOOSE_H

#include "worker/pop/pop.h"

enum { POP_BOARD_WIDEST = 250 }; /* partitions that a call takes from the board */

/* For the call whose turn it is in the named line. True: the board has given it *partition of its
 * entry `at`, and the caller claims that. False: the call has left the line, and may be freed. */
MUST_CHECK bool pop_choose(struct pop_call *call, struct uuid *partition);

/* Takes a further partition of the same entry, if the board has one. */
MUST_CHECK bool pop_choose_more(const struct pop_call *call, struct uuid *partition);

#endif
