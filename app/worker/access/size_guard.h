/* Refuses a message that exceeds its queue's retentionBytes by itself, because retention would
 * delete it at once. Ask where key_guard.h is asked: the worker then knows the limits. */
#ifndef WORKER_SIZE_GUARD_H
#define WORKER_SIZE_GUARD_H

#include "store/store.h"
#include "worker/core/worker.h"

/* False with err if the message can never fit. queue is a stored name. */
[[nodiscard]] bool size_guard_allows(const struct worker *w, struct slice queue,
                                     const struct store_message *message, struct err *err);

/* True: the message can never fit, and r was answered with 413. */
[[nodiscard]] bool size_guard_refuses(const struct worker *w, struct request *r, struct slice queue,
                                      const struct store_message *message);

#endif
