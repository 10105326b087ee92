/* The URLs and ARNs of queues. */
#ifndef WORKER_SQS_ADDRESS_H
#define WORKER_SQS_ADDRESS_H

#include "worker/sqs/call.h"

/* Gives the stored name of the queue that QueueUrl or the path names, if the scope covers it. */
[[nodiscard]] bool sqs_read_queue(struct sqs_call *call, struct slice *stored,
                                  struct sqs_fault *fault);

/* What follows the prefix, or all of a text that does not start with it. */
struct slice sqs_without_prefix(struct slice text, struct slice prefix);

/* Append a queue's URL or ARN as a JSON string. The name is the one that the client knows. */
void sqs_write_url(const struct sqs_call *call, struct slice name, struct buf *out);
void sqs_write_arn(struct slice name, struct buf *out);

#endif
