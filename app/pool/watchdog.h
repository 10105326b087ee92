/* Kills a worker, flusher or keeper that makes no progress, so that its parent starts another.
 *
 * A process makes progress while it writes its heartbeat, or while its event loop's thread computes
 * or waits for a processor. loop_limit_rounds() ends one that computes for ever.
 * One that waits for a disk is spared, because its successor would wait too. So is one that a
 * debugger has stopped.
 * The watchdog counts its own looks, not time, so a suspended machine loses no process. */
#ifndef POOL_WATCHDOG_H
#define POOL_WATCHDOG_H

#include "shm/slots.h"

enum { WATCHDOG_LOOK_MS = 1000 };

/* Zero at first. */
struct watchdog {
    struct shm *shm;
    struct watched {
        uint32_t generation;
        uint64_t progress;
        uint64_t idle_looks;
    } slots[SLOT_MOST_WORKERS + 2];
};

/* Call it at most every WATCHDOG_LOOK_MS. It takes no lock that a frozen process may hold, once
 * it has attached the shared memory. */
void watchdog_look(struct watchdog *dog, const struct settings *settings);

#endif
