/* Wake-ups between workers: whoever makes work claimable says so, whoever has parked pops hears it.
 * A wake-up is a hint: one that is lost costs at most one fallback interval. */
#ifndef WORKER_WAKE_H
#define WORKER_WAKE_H

#include "shm/board.h"
#include "worker/core/worker.h"

/* What the wake FIFO tells besides work, which goes to waiters.h. */
struct wake_callbacks {
    void (*paused)(struct worker *w); /* pop maintenance is on */
    void (*turn)(struct worker *w);   /* another worker's turn to push has ended */
};

/* Opens this worker's wake FIFO and starts listening. */
[[nodiscard]] bool wake_start(struct worker *w, struct wake_callbacks on, struct err *err);
void wake_stop(struct worker *w);

/* Says that there may be work: hashes as in struct wake_record, 0 = any. This worker's own parked
 * pops look at once; other workers get a record at the end of the round, or, under load, at most
 * every 5 ms, each distinct record once. Pops ask PostgreSQL next, whatever the ready board says.
 */
void wake_send(struct worker *w, uint64_t queue, uint64_t partition, uint64_t group);
/* The same for what the ready board can be told: messages were committed, from the offset `base`;
 */
void wake_pushed(struct worker *w, struct slice queue, struct slice partition,
                 const struct uuid *partition_id, int64_t base, size_t count);
/* a group's lease on a partition has ended; queue is a hash, 0 = not known. again: it has messages
 * left for certain. Nobody is woken for a partition that has none. */
void wake_released(struct worker *w, uint64_t queue, struct slice group,
                   const struct uuid *partition_id, bool again);
/* A claim has left work behind that others can take at once, and the ready board knows of it. */
void wake_ready(struct worker *w, struct board_key key);
/* A pop has not leased a partition that it took. Other hosts may have been told that it would. */
void wake_untaken(struct worker *w, struct board_key key);

/* Tells workers that it may be their turn to push; slots as turn_end() returns them. At once. */
void wake_turn(struct worker *w, uint64_t slots);
/* Makes every worker of this host read its lists of queues now. */
void wake_lists(struct worker *w);
/* Makes this host's keeper look for messages that reading queues have to copy. */
void wake_readers(struct worker *w);

#endif
