/* Decides which queue is asked for how many jobs. Each request reserves a slot for every job that
 * it may get, so no job waits in the worker for one.
 *
 * A search asks the queues in their order, without waiting, until one has jobs. When a search has
 * found nothing, each queue gets one long poll. Both pass over a queue that must pause. */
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
