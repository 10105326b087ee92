/* All that a search remembers between two steps. The client holds it, so any host can continue.
 *
 * Its checksum finds damage, and a cursor of another search. It is no signature: a cursor grants
 * nothing, because SQL applies the caller's scope in every step. */
#ifndef WORKER_SEARCH_CURSOR_H
#define WORKER_SEARCH_CURSOR_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/uuid.h"

enum { SEARCH_ROUNDS = 2 }; /* see search_step_v1 */

/* See search_timers_step_v1. */
enum { SEARCH_TIMERS_NONE, SEARCH_TIMERS_WAITING, SEARCH_TIMERS_CANCELLED, SEARCH_TIMERS_END };

struct search_timer_place {
    uint8_t round; /* SEARCH_TIMERS_NONE = the search is in the log */
    struct uuid queue_id;
    struct slice queue;
    struct slice key; /* of the last timer that was searched */
};

struct search_place {
    struct uuid queue_id;
    struct slice partition;
};

/* All zero for a new search. No number is negative. */
struct search_cursor {
    int64_t started_us; /* 0 = not known yet */
    int64_t round;      /* SEARCH_ROUNDS = the search has ended */
    struct search_place place;
    int64_t inside; /* 1 = the partition at `place` has been searched down to `below` */
    int64_t below;
    int64_t counted; /* 1 = `total` covers all partitions */
    struct search_place count_place;
    int64_t total, scanned, undecryptable, damaged; /* messages */
    struct search_timer_place timers;
};

/* Appends URL-safe text. `identity` is any bytes that tell this search from others. */
void search_cursor_write(const struct search_cursor *cursor, struct slice identity,
                         struct buf *out);

/* The names in *out live as long as the arena. */
[[nodiscard]] bool search_cursor_read(struct slice text, struct slice identity, struct arena *arena,
                                      struct search_cursor *out, struct err *err);

#endif
