/* What the answer to a receive says of each message. */
#ifndef WORKER_SQS_DELIVERY_H
#define WORKER_SQS_DELIVERY_H

#include "worker/sqs/handle.h"
#include "worker/sqs/redrive.h"

/* The attributes that a receive asks for. Zero at first. */
struct sqs_selection {
    unsigned system; /* a bit for each system attribute */
    struct json_value message_attribute_names;
};

/* Add the names in a field, which may be absent. An unknown system attribute gets a warning. */
[[nodiscard]] bool sqs_select_system(struct sqs_call *call, struct sqs_selection *selection,
                                     struct json_value names, const char *field, struct err *err);
[[nodiscard]] bool sqs_select_message_attributes(struct sqs_selection *selection,
                                                 struct json_value names, struct err *err);

struct sqs_handle sqs_delivery_handle(const struct sqs_received *received);

/* Appends one element of Messages. */
void sqs_delivery_write(const struct sqs_call *call, const struct sqs_received *received,
                        const struct sqs_selection *selection, struct buf *out);

#endif
