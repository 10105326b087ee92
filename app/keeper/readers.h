/* Copies messages into reading queues. sql/functions/readers/README.md has the rules. */
#ifndef KEEPER_READERS_H
#define KEEPER_READERS_H

#include "keeper/hints.h"

/* Works on the keeper's lane: when woken, and every QUEEN_FALLBACK_POLL_MS. */
struct readers *readers_new(struct keeper *keeper, struct hints *hints);

/* A source may have new messages. Begins a round as soon as the pace allows. */
void readers_wake(struct readers *readers);

/* After the lane is gone. */
void readers_free(struct readers *readers);

#endif
