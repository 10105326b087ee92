/* The parameter of log_ack_by_hash_v1 that holds the acks' optional fields. */
#ifndef WORKER_ACK_HASH_PARAMS_H
#define WORKER_ACK_HASH_PARAMS_H

#include "worker/ack/ack_group.h"
#include "worker/ack/ack_tokens.h"

/* The start of an error text, as much as a cursor or a retry keeps. */
struct slice ack_error_cut(struct slice text);

/* Appends p_errors of log_ack_by_hash_v1 for the items of one cursor, as a JSON object. */
void ack_errors_write(struct buf *json, struct ack_item *const *items, size_t count);

/* Binds the same as a text, or NULL if the group has no nack and no offset. */
void ack_errors_bind(const struct ack_group *g, struct pg_params *params);

#endif
