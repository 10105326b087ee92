/* The JSON of a pop's answer. */
#ifndef WORKER_POP_RENDER_H
#define WORKER_POP_RENDER_H

#include "worker/pop/pop_sql.h"

/* Writes the whole answer for rows [first, last) to body, and registers the leases. Returns the
 * number of messages, or -1 with err if one of them cannot be decrypted. */
ssize_t pop_render(struct pop_call *call, const PGresult *r, int first, int last, struct buf *body,
                   struct err *err);

/* Writes the answer of a call that got nothing, if it has a conflation policy to report. Otherwise
 * it returns false. */
bool pop_render_empty(const struct pop_call *call, struct buf *body);

#endif
