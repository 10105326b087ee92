/* Keeps a job's failures that used no retry in its error, which the next pop returns. So they
 * outlast the worker: "HTTP 504 (failing since 2026-12-01T03:40:00Z, timeout 2): too slow". */
#ifndef CTL_WORK_STREAK_H
#define CTL_WORK_STREAK_H

#include "ctl/work/job.h"

/* Sets job->failing_s and job->timeouts from the message's lastError. */
void streak_read(struct job *job);

/* Writes the job's error with them, as a JSON string. */
void streak_write(struct buf *body, const struct job *job);

#endif
