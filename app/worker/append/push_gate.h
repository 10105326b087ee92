/* Holds a request back until the spooled messages of its partitions are in the log, and until
 * the worker knows which queues it must refuse or spread (key_guard.h).
 *
 * A request waits only for what was acknowledged before it arrived. It adds nothing to the spool
 * while it waits, so the spool empties under steady load. */
#ifndef WORKER_PUSH_GATE_H
#define WORKER_PUSH_GATE_H

#include "worker/core/worker.h"

enum push_gate_result {
    GATE_OPEN,        /* nothing that the request must follow is in the spool */
    GATE_MAINTENANCE, /* push maintenance is on, so the spool does not drain */
    GATE_TIMEOUT,
};

#define GATE_TIMEOUT_TEXT "earlier messages of the partition are still in the spool"

/* Embedded in its request, zeroed. */
struct push_gate {
    struct worker *w;
    struct request *r;
    struct loop_timer timer;
    int64_t stamp;       /* that the drain must reach: shm/spool_order.h */
    bool stores;         /* the request has messages for the key guard */
    bool unspread;       /* it began to wait before the worker knew the option spread */
    bool needs_database; /* it cannot go to the spool */
    uint64_t deadline_ms, request_deadline_ms;
    void (*done)(struct push_gate *gate, enum push_gate_result result);
};

/* Names a partition that the request writes to. */
void push_gate_add(struct push_gate *gate, struct worker *w, struct slice queue,
                   struct slice partition);

/* Calls done once, from within when there is nothing to wait for. done may free the gate.
 * The wait for the worker's queue lists outlasts deadline_ms, unless the spool is the way out. */
void push_gate_wait(struct push_gate *gate, struct worker *w, struct request *r,
                    uint64_t deadline_ms,
                    void (*done)(struct push_gate *gate, enum push_gate_result result));

#endif
