/* Turns a request in the Query encoding into the JSON one. */
#ifndef WORKER_SQS_FORM_H
#define WORKER_SQS_FORM_H

#include "wire/json.h"
#include "worker/sqs/error.h"

/* The first is twice the longest form of a valid batch, and the second four times its parameters.
 */
enum { SQS_FORM_MAX_BYTES = 8 * 1024 * 1024, SQS_FORM_MAX_PARAMETERS = 2000 };

/* Reads a posted form. *input becomes a valid object in the arena, whose scalars are all strings.
 * It keeps unknown parameters, so that the action warns about them. *action is the parameter
 * Action, which is not checked. It is also set after a fault, if it was found; otherwise it is
 * empty. */
[[nodiscard]] bool sqs_form_read(struct arena *arena, struct slice text, struct slice *action,
                                 struct json_value *input, struct sqs_fault *fault);

#endif
