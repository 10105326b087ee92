/* What the actions that move a cursor share: the offsets they take, and how they report the effect.
 */
#ifndef WORKER_CURSOR_MOVE_H
#define WORKER_CURSOR_MOVE_H

#include "worker/call/admin.h"

#define CURSOR_OFFSET_MAX ((INT64_C(1) << 53) - 1) /* exact in every client's JSON */

/* Appends the members "skipped" and "redelivered", each after a comma. */
void cursor_move_write(struct buf *body, int64_t skipped, int64_t redelivered);

/* Sets call->with_counts from the parameter `counts`, for the routes whose answers have these
 * members only on request. False: refused and answered. */
[[nodiscard]] bool cursor_move_read_counts(struct admin_call *call);

#endif
