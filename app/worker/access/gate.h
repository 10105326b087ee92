/* Authenticates a request and checks its role before its body is read. */
#ifndef WORKER_GATE_H
#define WORKER_GATE_H

#include "auth/caller.h"
#include "auth/key_set.h"
#include "worker/core/worker.h"

/* The error text of a 403 for a missing role. Its detail is roles_needed(). */
#define GATE_FORBIDDEN "Insufficient permissions"

/* Of a 401: the header WWW-Authenticate for a token that is refused, and the code if it is old. */
#define GATE_CHALLENGE_INVALID "Bearer error=\"invalid_token\""
#define GATE_TOKEN_EXPIRED     "token_expired"

/* Sets w->gate if JWT_ENABLED is on. */
[[nodiscard]] bool gate_start(struct worker *w, void (*passed)(struct request *r), struct err *err);

/* Ends in passed() or request_refuse(), at once or after a download of the JWKS. */
void gate_screen(struct gate *gate, struct request *r, enum access access);

/* For an operation that needs more than its route does. The gate may be NULL. */
bool gate_allows(const struct gate *gate, const struct request *r, enum access access);

const struct key_set *gate_keys(const struct gate *gate);

/* Whether tokens are required and this worker has no key to verify one. The gate may be NULL. */
bool gate_lacks_keys(const struct gate *gate);

#endif
