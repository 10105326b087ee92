/* Whether the processes of an instance are at work, judged by their slots. */
#ifndef SHM_LIVENESS_H
#define SHM_LIVENESS_H

#include "shm/slots.h"

enum liveness {
    LIVENESS_STOPPED,
    LIVENESS_STALLED, /* the process exists but has missed several heartbeats */
    LIVENESS_RUNNING,
};

enum liveness liveness_of_slot(const struct slot_info *slot);

/* The workers are stalled if one of them is. */
enum liveness liveness_of(struct shm *shm, enum slot_kind kind);

/* How long a process may be frozen before it is killed or loses its database sessions:
 * QUEEN_STMT_TIMEOUT_MS, but between 5 and 30 s. */
uint64_t liveness_limit_ms(const struct settings *settings);

/* The same for one process. A worker that has gathered the host's load gets only the 5 s. */
uint64_t liveness_limit_of_slot(const struct slot_info *slot, const struct settings *settings);

const char *liveness_name(enum liveness liveness);

#endif
