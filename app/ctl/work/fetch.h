/* Asks the queues for jobs. Each request reserves a slot for every job that it may get, so no job
 * waits in the worker for one.
 *
 * A request names a list of queues, and the first with work answers. One list normally holds all
 * queues. After a list was refused, each queue is a list of its own. A search asks the lists
 * in their order, without waiting. When it has found nothing, each list gets one long poll. */
#ifndef CTL_WORK_FETCH_H
#define CTL_WORK_FETCH_H

#include "ctl/work/dispatch.h"

/* Starts the search or the polls that free slots call for. */
void fetch_start(struct dispatch *dispatch);

/* The search that an ack of this group is to begin, for at most this many jobs. */
struct search fetch_with_ack(struct dispatch *dispatch, const char *group, size_t most);

/* Appends the jobs that the call has brought, or continues its search. */
void fetch_receive(struct dispatch *dispatch, const struct call *call, struct tasks *found);

#endif
