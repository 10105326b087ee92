/* The JSON that list_polls_add_v1 takes. */
#ifndef WORKER_POP_SERVED_RENDER_H
#define WORKER_POP_SERVED_RENDER_H

#include "worker/pop/pop.h"

void pop_served_render_pair(struct buf *json, struct slice queue, struct slice group);

/* Leaves the object open. */
void pop_served_render_call(struct buf *json, const struct pop_call *call);

#endif
