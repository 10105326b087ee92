/* A message's trace id, producer, headers and original. They are stored as a trailer of its
 * payload:
 *
 *   payload LF ,"_queen":{"traceId":"...","producerSub":"...","headers":{...},"replayOf":{...}} LF
 *
 * Segments, spool records, timers and dead letters treat the payload as bytes, so all of them carry
 * the trailer without knowing it. A message without attributes has none, and no JSON text ends like
 * one. outbox_trailer_v1 writes the same trailer in SQL. */
#ifndef LOG_ATTRIBUTES_H
#define LOG_ATTRIBUTES_H

#include "base/buf.h"

/* Each is JSON text without a line break, or empty if the message does not have it. */
struct attributes {
    struct slice trace_id, producer, headers;
    struct slice replay_of; /* the ids of the message that this one is a replayed copy of */
    struct slice retry;     /* only in copies that 0.4.0 has stored (ctl/migrate_retries.h) */
};

static inline bool attributes_any(const struct attributes *attributes)
{
    return attributes->trace_id.n + attributes->producer.n + attributes->headers.n > 0 ||
           attributes->replay_of.n + attributes->retry.n > 0;
}

/* Appends the trailer, or nothing if there are no attributes. */
void attributes_append(struct buf *out, const struct attributes *attributes);

/* Returns the payload without its trailer. The results point into `stored`. */
struct slice attributes_split(struct slice stored, struct attributes *out);

#endif
