/* The actions of a consumer. The last two also serve their batch forms. */
#ifndef WORKER_SQS_RECEIVE_H
#define WORKER_SQS_RECEIVE_H

#include "worker/sqs/call.h"

void sqs_receive_message(struct sqs_call *call);
void sqs_delete_message(struct sqs_call *call);
void sqs_change_message_visibility(struct sqs_call *call);

#endif
