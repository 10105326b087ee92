/* Whether the processes of an instance are at work. */
#include "shm/liveness.h"

enum { STALLED_AFTER_MS = 3 * SLOT_HEARTBEAT_MS };

enum liveness liveness_of_slot(const struct slot_info *slot)
{
    if (slot->kind == SLOT_FREE || !slot->alive)
        return LIVENESS_STOPPED;
    return slot->heartbeat_age_ms > STALLED_AFTER_MS ? LIVENESS_STALLED : LIVENESS_RUNNING;
}

enum liveness liveness_of(struct shm *shm, enum slot_kind kind)
{
    struct slot_info slot;
    /* These two have the last two slots. */
    for (uint32_t i = slot_keeper(shm) - 1; slot_read(shm, i, &slot); i++)
        if (slot.kind == kind)
            return liveness_of_slot(&slot);
    return LIVENESS_STOPPED;
}

const char *liveness_name(enum liveness liveness)
{
    static const char *const names[] = {"stopped", "stalled", "running"};
    return names[liveness];
}
