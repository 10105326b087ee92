/* Runs a job alone if it may be the one that kills the worker or the handler, so that the next
 * crash counts against no other job. It waits in its slot until the running jobs have ended. */
#ifndef CTL_WORK_ISOLATION_H
#define CTL_WORK_ISOLATION_H

#include "ctl/work/dispatch.h"

/* Sets task->isolation of a job that is not yet held. False if it must be given back. */
MUST_CHECK bool isolation_admit(const struct dispatch *dispatch, struct task *task);

/* Whether the waiting job would now be alone. */
bool isolation_may_start(const struct dispatch *dispatch, const struct task *task);

/* Whether a held job forbids fetching from this queue. */
bool isolation_blocks(const struct dispatch *dispatch, const struct source *source);

#endif
