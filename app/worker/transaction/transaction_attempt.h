/* Prepares the attempt of a transaction, and amends it after a rollback. */
#ifndef WORKER_TRANSACTION_ATTEMPT_H
#define WORKER_TRANSACTION_ATTEMPT_H

#include "worker/transaction/transaction_types.h"

/* Gives the pushes their partitions, marks the repeats among them, and groups the others. */
void transaction_arrange(struct transaction *t);
/* Finds the cursors whose acks are a whole batch that this host delivered. */
void transaction_recognise_acks(struct transaction *t);

/* After a rollback that may be recorded under the attempt's id. */
void transaction_renew_id(struct transaction *t);
/* Leaves out the pushes that were marked as duplicates. Renews the id. */
void transaction_drop_duplicates(struct transaction *t);
/* Takes in the pushes that were duplicates of a stored job by their uniqueKey. Renews the id. */
void transaction_release_keys(struct transaction *t);

/* Adds the dead letters that the detail of SQLSTATE_NEEDS_DEAD_LETTERS names, as yet unread. */
void transaction_letters_add(struct transaction *t, struct slice detail);
/* Reads the messages of the next few, with the job of the transaction's `pg`. */
extern const struct pg_statement transaction_letters_statement;
void transaction_letters_build(struct pg_job *job, struct pg_params *params);
/* Takes its result. Returns whether all are read. */
[[nodiscard]] bool transaction_letters_take(struct transaction *t, const PGresult *r);

#endif
