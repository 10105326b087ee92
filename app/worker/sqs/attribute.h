/* Message attributes, and their JSON form {"name":{"DataType":"String","StringValue":"text"}}.
 * Requests, answers and stored messages all use that form. */
#ifndef WORKER_SQS_ATTRIBUTE_H
#define WORKER_SQS_ATTRIBUTE_H

#include "base/buf.h"
#include "wire/json.h"

/* A send may have fewer. The rest is room for the headers of a native message. */
enum { SQS_MAX_STORED_ATTRIBUTES = 128 };

struct sqs_attribute {
    struct slice name, type; /* the full type, such as Number.int */
    struct slice value;      /* the bytes of a Binary, not their base64 */
};

enum sqs_attribute_origin {
    SQS_ATTRIBUTES_SENT,   /* values must follow SQS's rules, and unknown fields get a warning */
    SQS_ATTRIBUTES_STORED, /* a value may be empty, and hold any character */
};

/* Reads an object of at most `max` attributes into `list`, sorted by name. The slices point into
 * the object or the arena. The error does not name the object. */
[[nodiscard]] bool sqs_attributes_read(struct arena *arena, struct json_value object,
                                       enum sqs_attribute_origin origin, struct sqs_attribute *list,
                                       size_t max, size_t *count, struct err *err);

/* Sorts by name. Returns an attribute whose name is not unique, or NULL. */
const struct sqs_attribute *sqs_attributes_sort(struct sqs_attribute *list, size_t count);

/* Appends the object. */
void sqs_attributes_write(const struct sqs_attribute *list, size_t count, struct buf *out);

/* Appends the MD5 of a sorted list, without quotes. */
void sqs_attributes_write_md5(const struct sqs_attribute *list, size_t count, struct buf *out);

bool sqs_attribute_is_binary(const struct sqs_attribute *attribute);

#endif
