/* Tells PostgreSQL now and then which polls of several queues have had a delivery. The queues that
 * they passed over have no other trace of their consumer (sql/functions/workers/README.md). */
#ifndef WORKER_POP_SERVED_H
#define WORKER_POP_SERVED_H

#include "worker/core/worker.h"

struct pop_call;

/* Call it once, after the pop engine and the lanes exist. It runs until the process ends. */
void pop_served_start(struct worker *w);

/* The call has got messages of this queue, a stored name. */
void pop_served_note(const struct pop_call *call, struct slice queue);

#endif
