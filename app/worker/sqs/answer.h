/* Turns every answer to an SQS request into the client's encoding, whichever code has given it. */
#ifndef WORKER_SQS_ANSWER_H
#define WORKER_SQS_ANSWER_H

#include "worker/sqs/call.h"

/* From now on, the answer to call->r is translated. */
void sqs_translate_answer(struct sqs_call *call);

/* The call that sqs_translate_answer() has attached to the request. */
struct sqs_call *sqs_call_of(const struct request *r);

#endif
