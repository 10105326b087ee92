/* Runs a job alone if it may be the one that kills the worker or the handler, so that the next
 * crash counts against no other job. It waits in its slot for short jobs to end. */
#ifndef CTL_WORK_ISOLATION_H
#define CTL_WORK_ISOLATION_H

#include "ctl/work/dispatch.h"

/* Sets task->isolation of a job that is not yet held. False if it must be given back. */
MUST_CHECK bool isolation_admit(const struct dispatch *dispatch, struct task *task);

/* Whether the waiting job would now be alone. */
bool isolation_may_start(const struct dispatch *dispatch, const struct task *task);

/* Whether the waiting job must be given back, because another has been running for too long. */
bool isolation_gives_up(struct dispatch *dispatch, const struct task *task);

/* For how long a job is given back. */
int64_t isolation_delay_s(const struct task *task);

/* Whether a held job forbids fetching from this queue. */
bool isolation_blocks(const struct dispatch *dispatch, const struct source *source);

#endif
