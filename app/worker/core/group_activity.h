/* Tells PostgreSQL when each consumer group last popped and acked. A pop or an ack only changes an
 * entry in memory. The entries are sent every five seconds, so a worker that ends loses that much.
 */
#ifndef WORKER_GROUP_ACTIVITY_H
#define WORKER_GROUP_ACTIVITY_H

#include "worker/core/worker.h"

/* Call it once, after the lanes exist. It runs until the process ends. */
void group_activity_start(struct worker *w);

/* A pop has been answered, with or without messages. queue: its stored name. */
void group_activity_note_pop(struct worker *w, struct slice queue, struct slice group);

/* Messages of a partition have been consumed. queue_hash: as for wake-ups; 0 = not known. */
void group_activity_note_ack(struct worker *w, uint64_t queue_hash, const struct uuid *partition,
                             struct slice group);

#endif
