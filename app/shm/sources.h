/* Which queues are sources of reading queues, so that a push wakes the keeper only if there may be
 * something to copy. It is a filter of queue hashes, which may name other queues too. The keeper
 * adds a source when it first finds it active, and a worker at the pop of a filtered group. Nothing
 * is ever removed. */
#ifndef SHM_SOURCES_H
#define SHM_SOURCES_H

#include "shm/fifo.h"
#include "shm/shm.h"

/* queue: a hash as in struct wake_record. Returns whether the filter lacked it. */
bool sources_add(struct shm *shm, uint64_t queue);

/* Whether any of the records may tell of work in a source. */
bool sources_woken(struct shm *shm, const struct wake_record *records, size_t count);

#endif
