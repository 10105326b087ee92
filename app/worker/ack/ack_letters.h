/* Dead letters of jobs, and of nacks under retryMode "later". SQL leaves their rows leased, because
 * only a worker can open a segment. If the worker dies before it has filed them, the client can
 * repeat the ack, or the lease expires. */
#ifndef WORKER_ACK_LETTERS_H
#define WORKER_ACK_LETTERS_H

#include "wire/json.h"
#include "worker/ack/ack_group.h"

/* Files the messages of these items, which have their offsets, and then ends the group. The array
 * is in the request's arena. */
void ack_letters_start(struct ack_group *g, struct ack_item **letters, size_t count);

/* The same for a list of job_dying_v1, which gives the offsets. */
void ack_letters_start_listed(struct ack_group *g, struct json_value list);

#endif
