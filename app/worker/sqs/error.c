/* The names and statuses of SQS's errors. */
#include "worker/sqs/error.h"

#include <stdarg.h>
#include <stdio.h>

#define PLAIN(name)    name, name
#define PREFIXED(name) name, "AWS.SimpleQueueService." name

static const struct sqs_error_kind kinds[] = {
    [SQS_ACCESS_DENIED] = {PLAIN("AccessDenied"), 403},
    [SQS_BATCH_ENTRY_IDS_NOT_DISTINCT] = {PREFIXED("BatchEntryIdsNotDistinct"), 400},
    [SQS_BATCH_REQUEST_TOO_LONG] = {PREFIXED("BatchRequestTooLong"), 400},
    [SQS_EMPTY_BATCH_REQUEST] = {PREFIXED("EmptyBatchRequest"), 400},
    [SQS_INTERNAL_FAILURE] = {PLAIN("InternalFailure"), 500},
    [SQS_INVALID_ACTION] = {PLAIN("InvalidAction"), 400},
    [SQS_INVALID_ADDRESS] = {PLAIN("InvalidAddress"), 400},
    [SQS_INVALID_ATTRIBUTE_NAME] = {PLAIN("InvalidAttributeName"), 400},
    [SQS_INVALID_ATTRIBUTE_VALUE] = {PLAIN("InvalidAttributeValue"), 400},
    [SQS_INVALID_BATCH_ENTRY_ID] = {PREFIXED("InvalidBatchEntryId"), 400},
    [SQS_INVALID_CLIENT_TOKEN_ID] = {PLAIN("InvalidClientTokenId"), 403},
    [SQS_INVALID_MESSAGE_CONTENTS] = {PLAIN("InvalidMessageContents"), 400},
    [SQS_INVALID_PARAMETER_VALUE] = {PLAIN("InvalidParameterValue"), 400},
    [SQS_MISSING_PARAMETER] = {PLAIN("MissingParameter"), 400},
    [SQS_QUEUE_DELETED_RECENTLY] = {PREFIXED("QueueDeletedRecently"), 400},
    [SQS_QUEUE_DOES_NOT_EXIST] = {"QueueDoesNotExist", "AWS.SimpleQueueService.NonExistentQueue",
                                  400},
    [SQS_QUEUE_NAME_EXISTS] = {"QueueNameExists", "QueueAlreadyExists", 400},
    [SQS_RECEIPT_HANDLE_IS_INVALID] = {PLAIN("ReceiptHandleIsInvalid"), 400},
    [SQS_REQUEST_THROTTLED] = {PLAIN("RequestThrottled"), 503},
    [SQS_SERVICE_UNAVAILABLE] = {PLAIN("ServiceUnavailable"), 503},
    [SQS_TOO_MANY_ENTRIES_IN_BATCH_REQUEST] = {PREFIXED("TooManyEntriesInBatchRequest"), 400},
    [SQS_UNSUPPORTED_OPERATION] = {PREFIXED("UnsupportedOperation"), 400},
};

struct sqs_error_kind sqs_error_kind(enum sqs_error error)
{
    return kinds[error];
}

enum sqs_error sqs_error_of_status(int status)
{
    switch (status) {
    case 401:
        return SQS_INVALID_CLIENT_TOKEN_ID;
    case 403:
        return SQS_ACCESS_DENIED;
    case 404:
        return SQS_QUEUE_DOES_NOT_EXIST;
    case 429:
        return SQS_REQUEST_THROTTLED;
    case 500:
        return SQS_INTERNAL_FAILURE;
    default:
        return status < 500 ? SQS_INVALID_PARAMETER_VALUE : SQS_SERVICE_UNAVAILABLE;
    }
}

bool sqs_fail(struct sqs_fault *fault, enum sqs_error error, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    fault->error = error;
    (void)vsnprintf(fault->err.text, sizeof fault->err.text, fmt, args);
    va_end(args);
    return false;
}
