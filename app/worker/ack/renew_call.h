/* The typed call that renews a lease. It knows nothing of HTTP.
 *
 * A renewal covers all that the lease id still holds, and never shortens it. So a repeat is safe.
 * The call runs to its end even if the client leaves. A request may run several at once. */
#ifndef WORKER_RENEW_CALL_H
#define WORKER_RENEW_CALL_H

#include "worker/core/worker.h"

enum { RENEW_MAX_SECONDS = 30 * 86400 };

enum renew_outcome {
    RENEW_DONE,
    RENEW_LEASE_GONE,    /* it has expired or ended, or the caller's scope never had it */
    RENEW_UNKNOWN,       /* it may or may not be renewed */
    RENEW_DATABASE_AWAY, /* this and the next two have changed nothing */
    RENEW_DISK_FULL,
    RENEW_FAILED, /* PostgreSQL has raised an error, which the call has logged */
};

/* Zero at first. The call and lease_id must live until done() runs. */
struct renew_call {
    /* Set by the caller. */
    struct worker *w;
    struct request *r;     /* gives the scope, arena and deadline; admitted as WORK_RENEWAL */
    struct slice lease_id; /* as the pop has delivered it; any other text is RENEW_LEASE_GONE */
    int32_t seconds;       /* from now: 1 to RENEW_MAX_SECONDS */
    /* Runs once, possibly before renew_call_start() returns. It may end the request. */
    void (*done)(struct renew_call *call);

    /* Set by the call. The slices are valid only during done(). */
    enum renew_outcome outcome;
    int32_t renewed;       /* partitions or jobs; above 0 only with RENEW_DONE */
    int64_t expires_us;    /* the earliest of their expiries, in Unix time */
    struct slice job_ids;  /* a struct uuid for each job, by offset; empty for ordered partitions */
    struct slice sqlstate; /* with RENEW_FAILED */

    /* Private. */
    struct pg_call pg;
    struct slice partitions; /* from the lease index; empty = unknown */
};

void renew_call_start(struct renew_call *call);

#endif
