/* What the answer of every action that moves a cursor says about its effect. */
#ifndef WORKER_CURSOR_MOVE_H
#define WORKER_CURSOR_MOVE_H

#include "base/buf.h"

#include <stdint.h>

/* Appends the members "skipped" and "redelivered", each after a comma. */
static inline void cursor_move_write(struct buf *body, int64_t skipped, int64_t redelivered)
{
    buf_printf(body, ",\"skipped\":%lld,\"redelivered\":%lld", (long long)skipped,
               (long long)redelivered);
}

#endif
