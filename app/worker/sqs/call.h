/* One request to the SQS endpoint, as its action sees it. An action reads and writes the JSON
 * encoding, whichever one the client speaks.
 *
 * Native code may answer the request too, as admission and admin_call_fail() do. Such an answer
 * reaches the client as the SQS error for its status. */
#ifndef WORKER_SQS_CALL_H
#define WORKER_SQS_CALL_H

#include "wire/json.h"
#include "worker/core/worker.h"
#include "worker/sqs/error.h"

struct sqs_action;
struct sqs_queue;

/* It lives in the request's arena, with everything that it points to. */
struct sqs_call {
    struct worker *w;
    struct request *r;
    struct json_value input;       /* a valid object; a form gives numbers as strings */
    const struct sqs_queue *queue; /* for an action on an existing queue, otherwise NULL */

    /* The rest belongs to the endpoint. */
    const struct sqs_action *action; /* NULL until it is known */
    bool form;                       /* the client speaks the Query encoding */
    bool refused;                    /* by sqs_refuse(), with this error: */
    enum sqs_error error;
    struct request_labels labels;
    struct request_translator translator;
    struct loop_timer pause; /* before the empty answer to a receive that has failed */
};

/* Answers 200 with a JSON object, whose bytes it takes. NULL is for an action without a result. */
void sqs_answer(struct sqs_call *call, struct buf *result);

/* Answers with an error. A receive whose error has a status of 500 or above is counted as that, but
 * its client gets an empty answer a second later. */
void sqs_refuse(struct sqs_call *call, const struct sqs_fault *fault);

/* Answers QueueDoesNotExist for the queue in call->labels. */
void sqs_refuse_missing_queue(struct sqs_call *call);

/* Adds a warning to the answer. */
void sqs_warn(struct sqs_call *call, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The request is a long poll, which the metrics of durations count apart. */
void sqs_count_as_poll(struct sqs_call *call);

#endif
