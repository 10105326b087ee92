/* pacer_gather() for a worker, which may share its load with other workers and hosts. */
#ifndef WORKER_GATHER_H
#define WORKER_GATHER_H

#include "pg/pacer.h"
#include "shm/turn.h"
#include "worker/core/worker.h"

enum shared_load { SHARED_PUSHES, SHARED_CLAIMS };

static inline void worker_gather(struct worker *w, struct pacer *pacer, enum shared_load load,
                                 size_t requests)
{
    if (turn_alternates(w->shm, load, &w->slot))
        pacer_shared(pacer);
    if (slot_has_peers(w->shm))
        pacer_among_hosts(pacer);
    if (pacer_gather(pacer, requests))
        WORKER_COUNT(w, gather_waits, 1);
}

#endif
