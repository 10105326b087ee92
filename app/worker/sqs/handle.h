/* Receipt handles. A handle is no secret and grants nothing: SQL checks the caller's scope and the
 * lease. Its checksum only tells damaged handles, and those of other queues, from late ones. */
#ifndef WORKER_SQS_HANDLE_H
#define WORKER_SQS_HANDLE_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/uuid.h"

/* One delivery of one message. */
struct sqs_handle {
    struct uuid partition_id; /* as the pop has delivered it */
    struct slice lease;       /* a UUID as text */
    int64_t offset;
    struct slice transaction_id;
};

/* Appends the handle as base64url. `queue` is a stored name, so it includes the tenant. */
void sqs_handle_write(const struct sqs_handle *handle, struct slice queue, struct buf *out);

/* False unless sqs_handle_write() has made the text for this queue. Slices are in the arena. */
[[nodiscard]] bool sqs_handle_read(struct slice text, struct slice queue, struct arena *arena,
                                   struct sqs_handle *out);

#endif
