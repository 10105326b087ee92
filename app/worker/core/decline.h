/* Leaves the requests of a balancer (nginx/queen-balancer.conf) to another host, while this one
 * drains, stops or lacks its database. Other clients are served as ever, and so is a request that
 * no host has taken: the balancer sends it once more, as its last resort. */
#ifndef WORKER_DECLINE_H
#define WORKER_DECLINE_H

#include "worker/core/worker.h"

/* No other answer has this status. */
enum { STATUS_DECLINED = 504 };

/* Call it before anything else looks at a request. True: it has been answered. */
[[nodiscard]] bool decline_screen(struct worker *w, struct request *r);

/* Whether the request is the balancer's check that a worker answers. No figure counts it. */
bool decline_is_check(const struct request *r);

/* Whether pushes, pops or acks cannot reach PostgreSQL. */
bool decline_lacks_database(const struct worker *w);

/* Whether a request that was admitted earlier should go to another host now. */
bool decline_is_due(const struct worker *w, const struct request *r);
/* Ends such a request. It must have changed nothing. */
void decline_answer(struct worker *w, struct request *r);

/* Call it with each heartbeat. */
void decline_tend(struct worker *w);

/* Whether the request is the balancer's last resort, because no host has taken it. */
bool decline_is_exhausted(const struct request *r);

#endif
