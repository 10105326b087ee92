/* Decides when the lists of queues that labels resolve to are doubted.
 *
 * A wake-up has only the hash of its queue. A push doubts the lists if this worker has never heard
 * of its queue, which may be new. Any other wake-up of all groups may be the news of a new queue or
 * a changed label, which the keeper brings if nobody else does. */
#ifndef WORKER_POP_DOUBTS_H
#define WORKER_POP_DOUBTS_H

#include "worker/pop/pop.h"

/* wake() runs for each set, after its labels_doubted was set. */
void pop_doubts_start(struct pop_engine *engine, void (*wake)(struct pop_set *set));

/* For sets by labels. */
void pop_doubts_add(struct pop_set *set);
void pop_doubts_remove(struct pop_set *set);

#endif
