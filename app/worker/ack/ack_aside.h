/* Nacks under retryMode "later". Only a worker can open a segment, so SQL names the messages that
 * step aside, the worker copies them, and the ack runs again (sql/README.md, "Retries"). */
#ifndef WORKER_ACK_ASIDE_H
#define WORKER_ACK_ASIDE_H

#include "wire/json.h"
#include "worker/core/dead_letter.h"

struct ack_item;

/* The copies of one cursor's messages. In the request's arena. */
struct ack_aside {
    /* The elements of "asides" for log_ack_aside_v1. Each has off and failures. A retry adds id,
     * txn, origin, hash and blob; a dead letter adds error and, if it can be read, id, txn and
     * payload. Bytes are in base64. */
    struct slice json;
    bool retries; /* some are no dead letters */
};

/* The acks of one cursor. */
struct ack_cursor {
    struct uuid partition_id;
    struct ack_item *const *items;
    size_t count;
    struct ack_aside *aside;
};

/* failure: the outcome of the statement that failed, or NULL when cursor.aside is filled. */
typedef void ack_aside_done(struct pg_call *ack, const struct pg_outcome *failure);

/* Uses the lane and the deadline of `ack`. needs: of log_ack_aside_v1; it is copied. */
void ack_aside_start(struct worker *w, struct request *r, struct pg_call *ack,
                     struct ack_cursor cursor, struct slice needs, ack_aside_done *done);

/* After the commit. */
void ack_aside_committed(struct worker *w, const struct ack_aside *aside);

#endif
