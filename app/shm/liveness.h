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

/* Of the flusher or the keeper. */
enum liveness liveness_of(struct shm *shm, enum slot_kind kind);

const char *liveness_name(enum liveness liveness);

#endif
