/* Reads the body of a transaction into its request. */
#ifndef WORKER_TRANSACTION_PARSE_H
#define WORKER_TRANSACTION_PARSE_H

#include "worker/transaction/transaction_types.h"

/* Fills a zeroed request. After a refusal with the status PUSH_BINARY_WAITS, the route will be
 * called again. One with 429 means that the worker lacks memory. */
[[nodiscard]] bool transaction_parse(struct worker *w, struct request *r, struct txn_request *req,
                                     struct txn_refusal *refusal);
/* Its part for `positions`. */
[[nodiscard]] bool transaction_parse_positions(struct worker *w, struct request *r,
                                               struct json_value list, struct txn_request *req,
                                               struct txn_refusal *refusal);

/* Opens an audit record for each of positions.seeks. */
void transaction_audit_positions(struct transaction *t);

#endif
