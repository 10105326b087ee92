/* An attempt of a transaction as one statement. */
#ifndef WORKER_TRANSACTION_BUILD_H
#define WORKER_TRANSACTION_BUILD_H

#include "worker/transaction/transaction_types.h"

extern const struct pg_statement transaction_statement;
/* Its columns: the outcome of a commit, or else the SQLSTATE, message and detail of a rollback. */
enum { TXN_OUTCOME, TXN_STATE, TXN_ERROR, TXN_DETAIL };

/* For the job of a transaction's `pg`. It also makes the attempt's segments. */
void transaction_build(struct pg_job *job, struct pg_params *params);
/* Binds an array with the joined hashes of each cursor's acks. */
void transaction_build_hashes(const struct transaction *t, struct pg_params *params);

#endif
