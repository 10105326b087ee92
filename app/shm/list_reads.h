/* How fresh the lists of queues are that this host's workers hold (worker/core/queue_list.h).
 * All times are clock_mono_ms(). */
#ifndef SHM_LIST_READS_H
#define SHM_LIST_READS_H

#include "shm/slots.h"

/* This worker now uses the answer to a statement that it sent at asked_ms. */
void list_reads_record(const struct slot *slot, uint64_t asked_ms);

/* Whether every worker has asked after that time. A dead one counts until its slot is swept. */
bool list_reads_follow(struct shm *shm, uint64_t time_ms);

/* This worker has no request left of a tenant that was suspended in that answer. */
void list_reads_record_obeyed(const struct slot *slot, uint64_t asked_ms);

/* Whether every worker has said so of an answer that it asked for after that time. */
bool list_reads_are_obeyed(struct shm *shm, uint64_t time_ms);

#endif
