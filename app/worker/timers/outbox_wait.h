/* Holds a call back until the keeper has moved the pushes from SQL that were committed before it.
 * The call has no database connection between its looks. app/keeper/README.md has the rules. */
#ifndef WORKER_OUTBOX_WAIT_H
#define WORKER_OUTBOX_WAIT_H

#include "worker/call/admin.h"

#define OUTBOX_WAIT_WARNING "messages of queen.push are still in the outbox, and were left out"

/* Lives as long as the request. The owner zeroes it and sets the names. */
struct outbox_wait {
    struct slice queue;          /* the stored name */
    struct slice transaction_id; /* empty = any */
    bool drained;                /* the result; false = the wait has given up */

    /* Private. */
    struct admin_call look, *call;
    void (*start)(struct admin_call *call);
    struct loop_timer timer;
    uint64_t began_ms, until_ms;
    int64_t upto;
};

/* Ends in start(), or in the call's failure. After a wait has given up, another only looks once. */
void outbox_wait_run(struct outbox_wait *wait, struct admin_call *call,
                     void (*start)(struct admin_call *call));

#endif
