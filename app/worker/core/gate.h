/* Authenticates a request and checks its role before its body is read. */
#ifndef WORKER_GATE_H
#define WORKER_GATE_H

#include "auth/caller.h"
#include "worker/core/worker.h"

/* Sets w->gate if JWT_ENABLED is on. */
MUST_CHECK bool gate_start(struct worker *w, void (*passed)(struct request *r), struct err *err);

/* Ends in passed() or request_refuse(), at once or after a download of the JWKS. */
void gate_screen(struct gate *gate, struct request *r, enum access access);

/* The caller of an admitted request. It lives as long as the request. */
const struct caller *gate_caller(const struct request *r);

#endif
