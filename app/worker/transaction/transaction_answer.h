/* The answers to a transaction. After one, the transaction may be gone. */
#ifndef WORKER_TRANSACTION_ANSWER_H
#define WORKER_TRANSACTION_ANSWER_H

#include "worker/transaction/transaction_types.h"

/* After the commit: wake-ups, what this host remembers, and the answer. A merged transaction
 * answers each of its members. */
void transaction_committed(struct transaction *t, struct slice outcome);

/* Answers with t->result.refusal: it was rolled back or never begun. */
void transaction_refuse(struct transaction *t);
/* The same for a duplicate or a refused ack, after SQL has looked for a cause that the client can
 * cure. */
void transaction_diagnose(struct transaction *t);
void transaction_refuse_link(struct transaction *t, bool too_large);
void transaction_refuse_conflict(struct transaction *t, const struct push_conflict *conflict);
/* True: an item has a condition that it cannot have, and the request was answered. */
[[nodiscard]] bool transaction_refuse_misplaced(struct transaction *t);

/* For a statement that has failed. reason: of the refusal, if the error is unexpected. */
void transaction_answer_failure(struct transaction *t, const struct pg_outcome *outcome,
                                const char *reason);
/* Answers of status 503. */
void transaction_answer_unknown(struct transaction *t);
void transaction_answer_timeout(struct transaction *t);

#endif
