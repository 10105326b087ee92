/* Moves a received message to its queue's dead-letter queue. */
#ifndef WORKER_SQS_REDRIVE_H
#define WORKER_SQS_REDRIVE_H

#include "worker/sqs/message.h"

/* A message that the request has leased from call->queue. Its slices are in the request's arena. */
struct sqs_received {
    struct sqs_message message;
    struct slice transaction_id, partition, lease;
    struct uuid partition_id;
    int64_t offset, created_us;
    int32_t attempt;
};

enum sqs_move {
    SQS_MOVED,
    SQS_NOT_MOVED,    /* the target is missing or refuses it; the lease is unchanged */
    SQS_MOVE_UNKNOWN, /* it has moved, or it returns when its lease ends */
};

/* Completes the message and stores its copy in one commit. It never answers the request. done()
 * runs once, possibly from within, even if the client has left. */
void sqs_redrive(struct sqs_call *call, const struct sqs_received *received, void *context,
                 void (*done)(void *context, enum sqs_move outcome));

#endif
