/* Finding the job that a path names. */
#ifndef WORKER_JOB_FIND_H
#define WORKER_JOB_FIND_H

#include "log/txn_hash.h"
#include "worker/jobs/job_row.h"
#include "worker/jobs/job_scan.h"

/* The columns of the job that was found, after those of job_row.h. */
#define FOUND_SQL JOB_ROW_SQL ", groups, history, result, progress"
enum { FOUND_GROUPS = JOB_COLUMNS, FOUND_HISTORY, FOUND_RESULT, FOUND_PROGRESS };

/* Embedded as struct job_call is. */
struct job_find {
    struct job_call call;
    /* Goes on with the job, which is the result's only row (job_row.h), as render() does. */
    int (*found)(struct job_find *find, const PGresult *r, struct buf *body);
    /* May take over if a search of segments finds nothing, and then returns true. It may be NULL.
     */
    bool (*missing)(struct job_find *find);
    struct slice transaction_id;
    struct slice partition; /* empty = any */
    int64_t offset;         /* negative = any */
    bool has_created_at;
    int64_t created_at_us; /* selects a job that had no offset when the caller saw it */

    const struct uuid *cancelled; /* the id of the cancelled timer that is meant; NULL = any job */

    struct job_scan scan;
    bool scan_hit, scan_missed; /* private */
};

/* Reads the input, with up to two fields of the route's own; job_call_resolve() then starts the
 * search. False: refused and answered. */
[[nodiscard]] bool job_find_init(struct job_find *find, const struct route_call *c,
                                 const struct json_field *own, size_t count);

/* Binds the parameters of job_find_v1 from p_txn to p_offset. */
void job_find_bind(const struct job_find *find, struct pg_params *params);

#endif
