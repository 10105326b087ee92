/* The rate of messages that a token allows. Each name of a tenant has its own budget on each host.
 */
#ifndef WORKER_MESSAGE_RATE_H
#define WORKER_MESSAGE_RATE_H

#include "worker/core/worker.h"

/* Call it once, when a valid request is about to store so many messages, now or later. True: the
 * budget lacks them, and the request was answered 429. */
[[nodiscard]] bool message_rate_refuses(struct worker *w, struct request *r, size_t count);

/* Before a schedule is stored. True: the token has a rate, and the request was answered 403. */
[[nodiscard]] bool message_rate_refuses_schedule(struct request *r);

#endif
