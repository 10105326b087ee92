/* The items of a binary push or transaction body. They follow the same rules as JSON items. */
#ifndef WORKER_PUSH_BINARY_H
#define WORKER_PUSH_BINARY_H

#include "wire/binary_body.h"
#include "worker/push/push_types.h"

/* In the request's arena. */
struct push_binary {
    bool counts_only;
    struct slice head; /* a transaction's JSON */
    struct push_item *items;
    size_t count;
};

/* Admission has taken the request back; see admission_expand(). The request may have ended. */
enum { PUSH_BINARY_WAITS = -1 };

/* Reads the request's body, which must be a binary one. Returns 0, PUSH_BINARY_WAITS or the HTTP
 * status; for 429, the caller uses request_answer_overloaded(). */
MUST_CHECK int push_binary_read(struct worker *w, struct request *r, struct push_binary *out,
                                struct err *err);

#endif
