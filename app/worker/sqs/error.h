/* The errors of SQS. */
#ifndef WORKER_SQS_ERROR_H
#define WORKER_SQS_ERROR_H

#include "base/err.h"

enum sqs_error {
    SQS_ACCESS_DENIED,
    SQS_BATCH_ENTRY_IDS_NOT_DISTINCT,
    SQS_BATCH_REQUEST_TOO_LONG,
    SQS_EMPTY_BATCH_REQUEST,
    SQS_INTERNAL_FAILURE,
    SQS_INVALID_ACTION,
    SQS_INVALID_ADDRESS,
    SQS_INVALID_ATTRIBUTE_NAME,
    SQS_INVALID_ATTRIBUTE_VALUE,
    SQS_INVALID_BATCH_ENTRY_ID,
    SQS_INVALID_CLIENT_TOKEN_ID,
    SQS_INVALID_MESSAGE_CONTENTS,
    SQS_INVALID_PARAMETER_VALUE,
    SQS_MISSING_PARAMETER,
    SQS_QUEUE_DELETED_RECENTLY,
    SQS_QUEUE_DOES_NOT_EXIST,
    SQS_QUEUE_NAME_EXISTS,
    SQS_RECEIPT_HANDLE_IS_INVALID,
    SQS_REQUEST_THROTTLED,
    SQS_SERVICE_UNAVAILABLE,
    SQS_TOO_MANY_ENTRIES_IN_BATCH_REQUEST,
    SQS_UNSUPPORTED_OPERATION,
};

/* Why a request or one entry of a batch fails. The text names the field and its limit. */
struct sqs_fault {
    enum sqs_error error;
    struct err err;
};

/* Fills the fault and returns false. */
bool sqs_fail(struct sqs_fault *fault, enum sqs_error error, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

struct sqs_error_kind {
    const char *type; /* in the JSON encoding */
    const char *code; /* in the Query encoding, and for an entry of a batch */
    int status;       /* of HTTP; below 500 the sender is at fault */
};

struct sqs_error_kind sqs_error_kind(enum sqs_error error);

/* The error for the HTTP status of a native refusal, such as the result of scope_queue(). */
enum sqs_error sqs_error_of_status(int status);

#endif
