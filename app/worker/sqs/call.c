/* What an action does with its call. Its answers have the native form until answer.c translates
 * them. */
#include "worker/sqs/call.h"

#include "fcgi/request_input.h"

#include <stdarg.h>
#include <stdio.h>

void sqs_answer(struct sqs_call *call, struct buf *result)
{
    request_answer(call->r, 200, NULL, (struct slice){0},
                   result != NULL ? result : &(struct buf){0});
}

void sqs_refuse(struct sqs_call *call, const struct sqs_fault *fault)
{
    /* Admission counts a refusal by its native status. */
    int status = fault->error == SQS_REQUEST_THROTTLED ? 429 : sqs_error_kind(fault->error).status;
    call->refused = true;
    call->error = fault->error;
    request_answer_error(call->r, status, "%s", fault->err.text);
}

void sqs_refuse_missing_queue(struct sqs_call *call)
{
    struct sqs_fault fault;
    (void)sqs_fail(&fault, SQS_QUEUE_DOES_NOT_EXIST, "the queue \"%.*s\" does not exist",
                   SLICE_ARGS(call->labels.queue));
    sqs_refuse(call, &fault);
}

void sqs_warn(struct sqs_call *call, const char *fmt, ...)
{
    struct err warning;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(warning.text, sizeof warning.text, fmt, args);
    va_end(args);
    request_warn(call->r, "%s", warning.text);
}

void sqs_count_as_poll(struct sqs_call *call)
{
    call->labels.waits = true;
}
