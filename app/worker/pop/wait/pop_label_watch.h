/* Invalidates the lists of queues that wait sets by labels have cached.
 *
 * A wake-up has only the hash of its queue. A push to a queue that this worker has not seen before
 * may have created it, so it invalidates all lists. So does any other wake-up for all groups, which
 * may announce a new queue or a changed label. If that is lost, the keeper sends one. */
#ifndef WORKER_POP_LABEL_WATCH_H
#define WORKER_POP_LABEL_WATCH_H

#include "worker/pop/wait/pop_set.h"

/* wake() runs for each set, after its labels_stale was set. */
void pop_label_watch_start(struct pop_engine *engine, void (*wake)(struct pop_set *set));

/* For sets by labels. A new one starts stale. */
void pop_label_watch_add(struct pop_set *set);
void pop_label_watch_remove(struct pop_set *set);

#endif
