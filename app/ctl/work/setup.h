/* What comes before a queue's first pop: reading its options, choosing its group, and warning of a
 * command line that does not fit it. */
#ifndef CTL_WORK_SETUP_H
#define CTL_WORK_SETUP_H

#include "ctl/work/dispatch.h"

/* Starts the reads that are due. False until every queue may be popped. */
bool setup_read(struct dispatch *dispatch);

/* Each takes the answer of a call, and may stop the worker. */
void setup_receive_options(struct dispatch *dispatch, const struct call *call);
void setup_receive_groups(const struct call *call);

#endif
