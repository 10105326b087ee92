/* The lease index: which partitions a lease holds, so that a renewal need not scan all cursors.
 * It only narrows the search; PostgreSQL checks the lease and its owner. */
#ifndef SHM_LEASE_INDEX_H
#define SHM_LEASE_INDEX_H

#include "base/buf.h"
#include "base/uuid.h"
#include "shm/shm.h"

/* The key of a lease, as callers of one scope see it. */
uint64_t lease_index_key(struct slice lease_id, struct slice scope);

/* partitions: struct uuid of every partition of the lease, each once. */
void lease_index_put(struct shm *shm, uint64_t key, struct slice group, struct slice partitions);

/* Fills `partitions` with all that were put. False if any of them has been overwritten. */
[[nodiscard]] bool lease_index_find(struct shm *shm, uint64_t key, struct buf *partitions);

#endif
