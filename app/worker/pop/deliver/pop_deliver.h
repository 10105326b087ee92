/* Hands a claim's messages to the caller, and records its leases. */
#ifndef WORKER_POP_DELIVER_H
#define WORKER_POP_DELIVER_H

#include "worker/pop/deliver/pop_rows.h"

struct pop_fault {
    struct slice queue; /* its stored name, in the rows */
    struct err err;
};

/* For rows [first, last). Returns the number of messages, or -1 with *fault if one of them cannot
 * be decrypted. Sets the partitions and autopilot's choices in *result, and fills the caller's
 * receipt. Adds a struct pop_cut to *cuts for each lease that must be shortened. */
ssize_t pop_deliver(const struct pop_call *call, const PGresult *r, int first, int last,
                    struct pop_result *result, struct buf *cuts, struct pop_fault *fault);

#endif
