/* Keeps a host without an encryption key from storing plain text in encrypted queues. Nothing is
 * refused on a host with a key.
 *
 * A handler that stores messages waits until the worker can decide, in key_guard_await() or in a
 * push_gate. It then calls key_guard_refuses() for each message. A push cannot wait for a lost
 * database: if push_spool_bar() allows it, it goes to the spool undecided, and the keeper decides
 * (keeper/spool.c). */
#ifndef WORKER_KEY_GUARD_H
#define WORKER_KEY_GUARD_H

#include "worker/call/admin.h"

#define KEY_GUARD_TIMEOUT_TEXT "the database is not available"

/* Whether the worker knows which queues it must refuse and spread for this request. */
bool key_guard_can_decide(const struct worker *w, const struct request *r);

/* Calls start() as soon as the worker can decide. If the call's deadline passes or its client
 * leaves first, it fails like a call that got no connection. */
void key_guard_await(struct admin_call *call, void (*start)(struct admin_call *call));

/* Whether the message must be refused. queue is a stored name, and `stored` comes from payload.h.
 */
[[nodiscard]] bool key_guard_objects(const struct worker *w, const struct request *r,
                                     struct slice queue, struct slice stored);

/* An ack does not name its queue, so SQL refuses a job's result. This is the queue for which it
 * has done so, valid as long as the outcome; p NULL = it has not. */
struct slice key_guard_refused_queue(const struct pg_outcome *outcome);

/* Logs the refusal, and writes the body of its 503. */
void key_guard_write(struct request *r, struct slice queue, struct buf *body);

/* The same, and answers. */
void key_guard_answer(struct request *r, struct slice queue);

/* key_guard_objects(), then key_guard_answer(). True: r was answered. */
[[nodiscard]] bool key_guard_refuses(struct worker *w, struct request *r, struct slice queue,
                                     struct slice stored);

/* The same for an ephemeral queue. A host with a key encrypts all of those, so they count as
 * encrypted once any host has had one. */
[[nodiscard]] bool key_guard_refuses_ephemeral(struct worker *w, struct request *r,
                                               struct slice queue);

#endif
