/* Sends to a FIFO queue. Each message commits with a key, which makes later sends of the same
 * deduplication id duplicates for five minutes. They never use the spool. */
#ifndef WORKER_SQS_FIFO_H
#define WORKER_SQS_FIFO_H

#include "worker/sqs/send.h"

/* Stores all valid entries or none; there is at least one. Either the request is answered with a
 * failure, or done() runs, and then each entry has its MessageId and SequenceNumber. */
void sqs_fifo_send(struct sqs_send *send, void (*done)(struct sqs_send *send));

#endif
