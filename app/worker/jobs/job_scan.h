/* The search for a transaction id in segments whose hashes are purged, newest first. */
#ifndef WORKER_JOB_SCAN_H
#define WORKER_JOB_SCAN_H

#include "worker/jobs/job_call.h"

/* It lives as long as the request. */
struct job_scan {
    struct slice transaction_id;
    struct uuid partition;
    int64_t from, below; /* offsets */
    /* Goes on as render() does. `below` is then the newest match, if there is one. */
    int (*done)(struct job_call *call, bool found, struct buf *body);
    int segments; /* opened so far */
};

/* After a match, it may be called again for the next. */
void job_scan_next(struct job_call *call, struct job_scan *scan);

/* Whether it has ended at its limit of segments instead of at `from`. */
bool job_scan_gave_up(const struct job_scan *scan);

#endif
