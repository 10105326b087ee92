/* What the actions on queues share: their input, and their statement with its errors. */
#ifndef WORKER_SQS_QUEUE_CALL_H
#define WORKER_SQS_QUEUE_CALL_H

#include "wire/json_field.h"
#include "worker/call/admin.h"
#include "worker/sqs/call.h"

/* The readers return false after they have refused the request. */

/* json_field_pick() of the input. */
[[nodiscard]] bool sqs_queue_pick(struct sqs_call *call, const struct json_field *fields,
                                  size_t count);

/* Gives the stored name for QueueName. */
[[nodiscard]] bool sqs_queue_read_name(struct sqs_call *call, struct json_value name,
                                       struct slice *stored);

/* Gives the text of an object, or of an array of strings. An absent one is empty. */
[[nodiscard]] bool sqs_queue_read_json(struct sqs_call *call, struct json_value value,
                                       const char *field, enum json_kind kind, struct slice *out);

/* A statement about the queue in text[0], whose parameters are bound as those of a report. */
struct admin_call *sqs_queue_call(struct sqs_call *call, const struct pg_statement *statement,
                                  struct slice stored);

/* Answers {"QueueUrl":...}. */
void sqs_queue_answer_url(struct sqs_call *call, struct slice stored);

/* Calls then() once no worker trusts what it has read about a queue until now. */
void sqs_queue_await_workers(struct admin_call *admin, void (*then)(struct admin_call *admin));

#endif
