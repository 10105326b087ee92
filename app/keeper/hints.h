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
/* Tells every worker of this host that has somebody waiting, and the other hosts; at most PIPE_BUF
 * bytes of records. */
void hints_wake(struct hints *hints, const struct wake_record *records, size_t count);
/* The same for the segments that a result with STORE_COLUMNS shows as stored. */
void hints_wake_stored(struct hints *hints, const struct store_segment *segments, size_t count,
                       const PGresult *r);
/* See hosts_lane(). */
struct pg_lane *hints_hosts_lane(const struct hints *hints);
/* After the lane is gone. */
void hints_free(struct hints *hints);

#endif
