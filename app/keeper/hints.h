/* Hints: parked pops of this host hear of writes that no worker of this host told them about:
 * those of other hosts, and those whose worker died before it could say so. */
#ifndef KEEPER_HINTS_H
#define KEEPER_HINTS_H

#include "keeper/keeper.h"
#include "shm/fifo.h"
#include "store/store.h"

struct hints;

/* Listens to other hosts, and looks every QUEEN_FALLBACK_POLL_MS, from now on. NULL with err. */
struct hints *hints_new(struct keeper *keeper, struct err *err);
/* Tells every waiting poll, on all hosts, that anything may have changed. */
void hints_wake_all(struct hints *hints);
/* The same for one queue, by the hash of its stored name. */
void hints_wake_queue(struct hints *hints, uint64_t queue);
/* Tells the ready board and the other hosts of messages that were stored up to the offset `last`.
 * Call hints_wake_noted() after the last partition: it wakes the polls of this host. */
void hints_note_push(struct hints *hints, struct slice queue, struct slice partition,
                     struct uuid partition_id, int64_t last, size_t count);
void hints_wake_noted(struct hints *hints);
/* Both for the segments that a result with STORE_COLUMNS shows as stored. */
void hints_wake_stored(struct hints *hints, const struct store_segment *segments, size_t count,
                       const PGresult *r);
/* See hosts_lane(). */
struct pg_lane *hints_hosts_lane(const struct hints *hints);
/* After the lane is gone. */
void hints_free(struct hints *hints);

#endif
