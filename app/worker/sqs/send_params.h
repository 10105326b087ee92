/* Reads the entries of a send. */
#ifndef WORKER_SQS_SEND_PARAMS_H
#define WORKER_SQS_SEND_PARAMS_H

#include "worker/sqs/send.h"

#define SQS_TRACE_HEADER "AWSTraceHeader"

/* Fills `send`, and fails the entries that are not valid. False: refused and answered. */
[[nodiscard]] bool sqs_send_read(struct sqs_call *call, struct sqs_send *send);

#endif
