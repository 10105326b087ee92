/* The body of the answer to an ack request whose items are decided. */
#ifndef WORKER_ACK_RENDER_H
#define WORKER_ACK_RENDER_H

#include "worker/ack/ack_call.h"

/* An array with an element for each item. */
void ack_render_items(const struct ack_call *call, struct buf *body);
/* The totals and the first error. */
void ack_render_counts(const struct ack_call *call, struct buf *body);

#endif
