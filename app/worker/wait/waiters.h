/* Everything in this worker that waits for a wake-up, indexed by the hash of its queue. Queues
 * whose hashes collide wake each other's waiters. */
#ifndef WORKER_WAITERS_H
#define WORKER_WAITERS_H

#include "worker/core/worker.h"

/* Embedded in its owner, which sets `wake` and removes the waiter before it is freed. */
struct waiter {
    /* Gets the fields of a wake_record (shm/fifo.h). It must not add or remove a waiter. */
    void (*wake)(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group);

    /* Private. */
    struct fair_entry entry;
};

/* With queue 0, the waiter hears of every queue. */
void waiter_add(struct worker *w, struct waiter *waiter, uint64_t queue);
void waiter_remove(struct worker *w, struct waiter *waiter);
/* Makes it the last of its queue, as if it were added now. */
void waiter_yield(struct waiter *waiter);

/* The waiters that were added with this hash, oldest first; NULL after the last. */
struct waiter *waiter_first(const struct worker *w, uint64_t queue);
static inline struct waiter *waiter_next(const struct waiter *waiter)
{
    return FAIR_NEXT(waiter, struct waiter);
}

/* Takes hashes, or 0 for any. Other processes are told by wake.h. */
void waiters_wake(struct worker *w, uint64_t queue, uint64_t partition, uint64_t group);

#endif
