/* Which queues have encryptionEnabled, known without a statement per push.
 *
 * A worker with a key polls the list, and trusts it for ENCRYPTED_QUEUES_TRUST_MS from the moment
 * it asked. With an older list, as in an outage, it encrypts every queue. A configure call that
 * enables encryption delays its answer by the same time. No worker on any host can therefore take
 * the queue for a plain one after that answer. */
#ifndef WORKER_ENCRYPTED_QUEUES_H
#define WORKER_ENCRYPTED_QUEUES_H

#include "worker/core/worker.h"

enum { ENCRYPTED_QUEUES_TRUST_MS = 1000 };

/* Sets w->encrypted_queues if QUEEN_ENCRYPTION_KEY is set. */
void encrypted_queues_start(struct worker *w);

/* Whether a new payload of the queue (a stored name) must be encrypted. */
bool encrypted_queues_include(const struct worker *w, struct slice queue);

/* Answers a configure call of an encrypted queue with 200 and this body, after the delay. */
void encrypted_queues_confirm(struct worker *w, struct request *r, struct slice body);

#endif
