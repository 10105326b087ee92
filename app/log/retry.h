/* The attribute `retry` of a message that is delivered once more, to one group:
 *
 *   {"attempts":1,"failures":1,"error":"...","origin":"<partition id>:<offset>"}
 *
 * It is the last attribute and `origin` its last member, because dlq_insert_v1 reads that. */
#ifndef LOG_RETRY_H
#define LOG_RETRY_H

#include "base/buf.h"
#include "base/uuid.h"

/* The slices are JSON strings. */
struct retry {
    struct slice origin; /* where the message was pushed */
    struct slice error;  /* of the last failure; empty = none */
    int64_t attempts;    /* deliveries so far */
    int64_t failures;    /* those that count towards retryLimit */
};

/* False if the attribute is empty or damaged. The slices point into it. */
MUST_CHECK bool retry_read(struct slice attribute, struct retry *out);
void retry_write(const struct retry *retry, struct buf *out);

/* The name that consumers know a partition by: the same as retry_source_v1. */
struct slice retry_source(struct slice partition);

/* Appends a value for `origin`. */
void retry_write_origin(const struct uuid *partition_id, int64_t offset, struct buf *out);

#endif
