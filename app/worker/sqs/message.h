/* The way between an SQS message and a stored one, which is JSON with headers.
 *
 * A body that is a JSON object or array is the payload, and any other becomes a JSON string. A
 * String attribute is a header if its name is one that a native push accepts unchanged. The other
 * attributes are JSON in the header aws.attributes. If the headers would exceed their limits, the
 * payload is {"body":...,"attributes":{...}} instead, and the header aws.wrapped is "true".
 *
 * A native producer may write any of these headers. One that cannot be read is an ordinary
 * attribute. */
#ifndef WORKER_SQS_MESSAGE_H
#define WORKER_SQS_MESSAGE_H

#include "worker/core/payload.h"
#include "worker/sqs/attribute.h"
#include "worker/sqs/call.h"

/* The limit for each text of a message but its body and attributes. */
enum { SQS_MAX_MARK_BYTES = 1024 };

/* All slices live in the request's arena. */
struct sqs_message {
    struct slice body;
    struct slice json; /* of a stored message: its body as stored, which a copy keeps */
    struct sqs_attribute *attributes; /* sorted by name */
    size_t attribute_count;
    struct slice group, deduplication_id, trace_header; /* each may be empty */
    struct slice sender;                                /* only of a stored message */
    struct slice trace_id;                              /* of a native message, as JSON */
    /* Of a message that redrive has moved; otherwise empty and 0. */
    struct slice source; /* the name of its first queue */
    int64_t sent_ms, receives;
};

/* The payload before sealing, and its attributes with the caller as producer. A message
 * that redrive moves keeps its sender. */
void sqs_message_store(struct sqs_call *call, const struct sqs_message *message,
                       struct slice *payload, struct attributes *attributes);

/* Reads any stored message, also a native one. The result is a copy. */
void sqs_message_open(struct arena *arena, const struct payload *payload, struct sqs_message *out);

/* Appends Body, MD5OfBody, and the attributes that `wanted` selects with their MD5, without braces
 * or a leading comma. `wanted` is a checked array of MessageAttributeNames, or absent. */
void sqs_message_write(const struct sqs_message *message, struct json_value wanted,
                       struct buf *out);

#endif
