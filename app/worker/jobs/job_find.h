/* Finding the job that a path names. */
#ifndef WORKER_JOB_FIND_H
#define WORKER_JOB_FIND_H

#include "log/txn_hash.h"
#include "worker/jobs/job_scan.h"

/* Embedded as struct job_call is. */
struct job_find {
    struct job_call call;
    /* Goes on with the job, which is the result's only row (job_row.h), as render() does. */
    int (*found)(struct job_find *find, const PGresult *r, struct buf *body);
    struct slice transaction_id;
    struct slice partition; /* empty = any */
    int64_t offset;         /* negative = any */

    struct job_scan scan;
    bool scan_hit; /* private */
};

/* Reads the input; job_call_resolve() then starts the search. False: refused and answered. */
MUST_CHECK bool job_find_init(struct job_find *find, const struct route_call *c);

#endif
