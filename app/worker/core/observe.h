/* What operators learn about requests: figures by route, and rate-limited log lines for failures
 * and dead letters. Lines show a route's pattern, because a path can hold a lease id or a key. */
#ifndef WORKER_OBSERVE_H
#define WORKER_OBSERVE_H

#include "worker/core/worker.h"

/* Counts every answer, and logs one with a status of 400 or above. */
void observe_answer(struct worker *w, struct request *r, int status, struct slice body);

/* Logs a failure that the answer's status does not show. Call it before answering. */
void observe_failure(struct request *r, int status, struct slice reason);

/* Logs a request that is still running. */
void observe_slow(struct worker *w, struct request *r, uint64_t running_ms, const char *waits_for);

/* Something that happened to one message. */
struct observed_message {
    const struct uuid *partition_id;
    struct slice group, transaction_id, reason;
};

/* Logs `what`, a literal, once PostgreSQL has named the queue. Copies the message. r may be NULL.
 */
void observe_message(struct worker *w, struct request *r, const char *what,
                     struct observed_message message);

/* A stored segment that cannot be read. Its partition is given by its id, or else by the names. */
struct observed_segment {
    const struct uuid *partition_id;
    int64_t offset; /* of the segment, or of the message that was wanted */
    struct slice queue, partition;
};

/* Logs the damage with the names of the queue and the partition. */
void observe_damage(struct worker *w, struct observed_segment segment, const char *cause);

#endif
