/* The pop that an ack asks for with `next`. It is an ordinary call, whose answer becomes a part of
 * the ack's.
 *
 * It normally starts when the acks are decided. To save the wait for a second commit, it starts
 * early if its ack's statement can serve it (claim/pop_piggyback.h), or is unlikely to need what
 * the acks release. An early pop that gets nothing is repeated if they have released something. Its
 * lease is handed back if the client is not told of it, or if slow acks have used up half of it. */
#ifndef WORKER_POP_NEXT_H
#define WORKER_POP_NEXT_H

#include "wire/json.h"
#include "worker/pop/pop.h"

struct pop_next;

/* What the acks do, as far as the request shows. */
enum pop_next_acks { NEXT_AFTER_NACKS, NEXT_AFTER_MESSAGES, NEXT_AFTER_JOBS };

/* Reads the object. The caller then starts the acks, and calls pop_next_overlap() and
 * pop_next_finish() in that order. NULL: request_input_accept() has refused the request. */
struct pop_next *pop_next_new(struct worker *w, struct request *r, struct json_value object,
                              struct slice group, struct slice acked_lease);

/* The idle call, which the statement of the request's only ack may take; or NULL. */
struct pop_call *pop_next_call(const struct pop_next *next);

/* The acks are on their way. */
void pop_next_overlap(struct pop_next *next, enum pop_next_acks acks);

/* Before pop_next_finish(): the answer gets no messages, and an early pop is handed back. */
void pop_next_forgo(struct pop_next *next);

/* In place of pop_next_overlap() and pop_next_finish(), if the acks do not start. */
void pop_next_cancel(struct pop_next *next);

/* Takes the acks' answer, and ends the request when the pop's is there too. With any status but 200
 * the acks' answer is sent alone.
 * released: they have freed a partition, or a place under maxConcurrency. */
void pop_next_finish(struct pop_next *next, int status, struct buf *results, bool released);

#endif
