/* What a pop asks for, from a query string or from the object `next` of an ack. */
#ifndef WORKER_POP_PARAMS_H
#define WORKER_POP_PARAMS_H

#include "wire/json.h"
#include "worker/pop/pop.h"

#define POP_LEFT_OUT INT64_MIN

/* The slices live as long as the request. */
struct pop_params {
    bool discovery, pinned;
    struct slice queue, partition;
    int64_t batch, partitions; /* or POP_LEFT_OUT */
    int64_t lease_seconds, timeout;
    bool of_ack, wait, auto_ack, commit_on_delivery, autopilot, batch_retries;
    enum pop_wish conflation;
    struct slice group, mode, from, namespace, task, where;
    const char *from_error; /* why subscriptionFrom cannot register a group, or NULL */
};

/* Both read and check the parameters, bring them within their limits, and replace the queue's name
 * by the stored one. False: the request was answered. */

/* The caller sets the first four members, and zeroes the rest. */
MUST_CHECK bool pop_params_from_query(struct worker *w, struct request *r, struct pop_params *p);

/* `p` starts zeroed. The pop does not wait, and is for `group`. */
MUST_CHECK bool pop_params_from_next(struct worker *w, struct request *r, struct json_value next,
                                     struct slice group, struct pop_params *p);

#endif
