/* Looks through the timers that search_timers_step_v1 returns: the scheduled and held messages,
 * and the jobs that were cancelled before they reached the log. */
#ifndef WORKER_SEARCH_TIMERS_H
#define WORKER_SEARCH_TIMERS_H

#include "worker/messages/search_scan.h"

/* The columns that search_timers_scan() reads. */
#define SEARCH_TIMERS_SQL                                                                          \
    "round, queue_id, queue, key, passed, rows_read, started, blob, partition, created_at, state," \
    " run_at, is_job, consumer_group"

/* Adds the hits, and moves the cursor as far as it has come. */
void search_timers_scan(struct search_scan *scan, const PGresult *r);

#endif
