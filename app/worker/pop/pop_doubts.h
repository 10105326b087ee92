/* Decides when the lists of queues that labels resolve to are doubted.
 *
 * A wake-up has only the hash of its queue. A push doubts the lists at once if this worker has
 * never heard of its queue, which may be new, and otherwise after pop_idle_trust_ms(), in case the
 * news of a changed label was lost. Any other wake-up of all groups may be that news. */
#ifndef WORKER_POP_DOUBTS_H
#define WORKER_POP_DOUBTS_H

#include "worker/pop/pop.h"

/* wake() runs for each set, after its labels_doubted was set. */
void pop_doubts_start(struct pop_engine *engine, void (*wake)(struct pop_set *set));

/* For sets by labels. */
void pop_doubts_add(struct pop_set *set);
void pop_doubts_remove(struct pop_set *set);

#endif
