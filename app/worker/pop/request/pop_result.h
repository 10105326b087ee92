/* What the end of an attempt tells the client and the wait set, besides messages. */
#ifndef WORKER_POP_RESULT_H
#define WORKER_POP_RESULT_H

#include "worker/pop/pop.h"

/* A result with the outcome POP_DELIVERED or POP_EMPTY, and whether the group conflates. */
struct pop_result pop_result_make(const struct pop_call *call, enum pop_outcome outcome);

/* Whether a long poll that has got messages knows of no more in its queues. */
bool pop_result_is_drained(const struct pop_call *call);

/* After a claim of rows [first, last): 0 if another claim might get something at once. Otherwise
 * the retry time that it would report, which saves the wait set that claim. */
int64_t pop_result_next_claim_ms(const struct pop_call *call, const PGresult *r, int first,
                                 int last);

#endif
