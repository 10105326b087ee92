/* maxSize: refuses a whole request before any of it is stored.
 *
 * The check is a statement of its own, run only for queues in w->limited_queues. A request that
 * cannot be checked in time is admitted, so that it still reaches the spool in an outage. */
#ifndef WORKER_PUSH_LIMIT_H
#define WORKER_PUSH_LIMIT_H

#include "worker/push/push.h"

/* The arrays must live as long as the request. */
struct push_limit {
    const struct push_group *groups;
    size_t group_count;
    const struct uuid *acked; /* partitions whose queues are exempt */
    size_t acked_count;
    void (*admitted)(void *owner);
    void *owner;
};

/* Whether the groups need push_limit_check(). */
bool push_limit_applies(const struct worker *w, const struct push_group *groups, size_t count);

/* Later calls admitted(), or answers the request with 429 or 413. */
void push_limit_check(struct worker *w, struct request *r, struct push_limit limit);

#endif
