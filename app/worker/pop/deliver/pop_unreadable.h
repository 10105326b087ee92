/* Dead-letters the messages of a served batch whose segment is damaged. */
#ifndef WORKER_POP_UNREADABLE_H
#define WORKER_POP_UNREADABLE_H

#include "worker/pop/deliver/pop_rows.h"

/* The offsets from .. to. */
struct pop_run {
    int64_t from, to;
};

/* `runs` holds a struct pop_run for each unreadable part of the batch in the row's partition. With
 * `whole`, the batch has no other messages and is completed. */
void pop_unreadable_send(const struct pop_call *call, const PGresult *r, int row,
                         const struct buf *runs, bool whole);

#endif
