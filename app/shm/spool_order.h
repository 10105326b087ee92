/* Which partitions have acknowledged messages in the host's spool, so that later writes can wait
 * for them. All operations are lock-free, and a process may die between any two of them.
 *
 * Everything is measured in stamps: wall-clock microseconds that strictly increase on the host.
 * A worker stamps each record. Once the record is durable, and before it answers, the worker marks
 * the partition with a new stamp. The keeper publishes the stamp up to which it has drained. */
#ifndef SHM_SPOOL_ORDER_H
#define SHM_SPOOL_ORDER_H

#include "base/slice.h"
#include "shm/shm.h"

int64_t spool_order_stamp(struct shm *shm);

/* Every worker calls this before it serves; only the first call counts. Files that are older than
 * the shared memory may hold messages of any partition, so they mark all partitions. */
void spool_order_inherit(struct shm *shm, bool has_files);

/* partition: here and below its label, so that Default and the job partition share a mark. */
void spool_order_mark(struct shm *shm, struct slice queue, struct slice partition);

/* The stamp that the drain must reach before the partition is written to; 0 when it has. Partitions
 * share marks by hash, which at worst makes a write wait needlessly. */
int64_t spool_order_pending(struct shm *shm, struct slice queue, struct slice partition);

/* Publishes that every record that was durable at this stamp has left the spool. */
void spool_order_advance(struct shm *shm, int64_t stamp);
bool spool_order_reached(struct shm *shm, int64_t stamp);

#endif
