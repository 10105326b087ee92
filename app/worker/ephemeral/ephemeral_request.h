/* What the routes of ephemeral queues share: their names and their error body. */
#ifndef WORKER_EPHEMERAL_REQUEST_H
#define WORKER_EPHEMERAL_REQUEST_H

#include "worker/core/worker.h"

void ephemeral_write_error(struct buf *body, const char *code, struct slice text);

/* Checks a partition or group name. An empty one becomes `fallback`. */
[[nodiscard]] bool ephemeral_check_name(const char *field, struct slice *name, const char *fallback,
                                        struct err *err);

/* Ends the reading of a request: checks the queue's name and replaces it by the stored one. If that
 * fails, or `valid` is false, it answers with err and returns false. */
[[nodiscard]] bool ephemeral_admit(struct request *r, bool valid, struct slice *queue,
                                   struct err *err);

#endif
