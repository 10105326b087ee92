/* Turns: which worker of the host is committing pushes to a partition. Two at a time would only
 * wait for each other in PostgreSQL, and each find the partition changed. Nothing depends on it:
 * PostgreSQL's row lock decides, and a turn whose owner is dead or slow is taken over. */
#ifndef SHM_TURN_H
#define SHM_TURN_H

#include "shm/slots.h"

/* partition: a hash of its names; partitions whose hashes collide share a turn. False: another
 * worker has it, and will wake this one with what turn_end() returns. */
[[nodiscard]] bool turn_begin(struct shm *shm, uint64_t partition, const struct slot *slot);
/* Takes it from whoever has it. */
void turn_seize(struct shm *shm, uint64_t partition, const struct slot *slot);
/* Returns the slots of workers that wait for it: bit n for slots n, n + 64, ... When there are any,
 * one of them is next, and the caller waits like them. */
[[nodiscard]] uint64_t turn_end(struct shm *shm, uint64_t partition, const struct slot *slot);

/* Records that this worker did some kind of work. True when another worker did it last. Takes no
 * turn. */
[[nodiscard]] bool turn_alternates(struct shm *shm, unsigned kind, const struct slot *slot);

#endif
