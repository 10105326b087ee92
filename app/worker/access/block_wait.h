/* Holds a request back while the worker's list of blocks is too old for it, as after a start. A
 * call that changes the list answers after QUEUE_LIST_TRUST_MS, so no later request gets past the
 * change. While the database is away or silent, the last list decides. */
#ifndef WORKER_BLOCK_WAIT_H
#define WORKER_BLOCK_WAIT_H

#include "worker/core/worker.h"

/* resume() screens a request again. */
void block_wait_start(struct worker *w, void (*resume)(struct request *r));

/* For a request whose body is unread. True: it waits, and ends in resume(). */
[[nodiscard]] bool block_wait_holds(struct worker *w, struct request *r);

/* The lists have a new answer. */
void block_wait_release(struct worker *w);

#endif
