/* Finds, makes and frees the sets of waiting calls, and their watches on queues. pop_park.h has the
 * rules by which a set wakes. */
#ifndef WORKER_POP_SET_H
#define WORKER_POP_SET_H

#include "worker/pop/pop.h"

/* The call's set. A new one has no members and no watches. */
struct pop_set *pop_set_open(const struct pop_call *call);
void pop_set_free(struct pop_set *set);

/* About what the set of such a call takes. Any member may be its last, so each counts all of it. */
size_t pop_set_bytes(const struct pop_params *p);

/* Replaces the set's watches by one for each entry, which wake-ups reach through hear(). */
void pop_set_watch(struct pop_set *set, const struct pop_entry *entries, size_t count,
                   void (*hear)(struct waiter *, uint64_t queue, uint64_t partition,
                                uint64_t group));

#endif
