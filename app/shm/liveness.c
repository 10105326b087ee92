/* Whether the processes of an instance are at work. */
#include "shm/liveness.h"

enum { STALLED_AFTER_MS = 3 * SLOT_HEARTBEAT_MS, LEAST_LIMIT_MS = 5000, MOST_LIMIT_MS = 30000 };

enum liveness liveness_of_slot(const struct slot_info *slot)
{
    if (slot->kind == SLOT_FREE || !slot->alive)
        return LIVENESS_STOPPED;
    return slot->heartbeat_age_ms > STALLED_AFTER_MS ? LIVENESS_STALLED : LIVENESS_RUNNING;
}

enum liveness liveness_of(struct shm *shm, enum slot_kind kind)
{
    struct slot_info slot;
    enum liveness liveness = LIVENESS_STOPPED;
    /* The flusher and the keeper have the last two slots. */
    uint32_t i = kind == SLOT_WORKER ? 0 : slot_keeper(shm) - 1;
    for (; liveness != LIVENESS_STALLED && slot_read(shm, i, &slot); i++)
        if (slot.kind == kind && slot.alive)
            liveness = liveness_of_slot(&slot);
    return liveness;
}

uint64_t liveness_limit_ms(const struct settings *settings)
{
    int64_t ms = settings->statement_timeout_ms;
    return ms < LEAST_LIMIT_MS ? LEAST_LIMIT_MS : ms > MOST_LIMIT_MS ? MOST_LIMIT_MS : (uint64_t)ms;
}

uint64_t liveness_limit_of_slot(const struct slot_info *slot, const struct settings *settings)
{
    return slot->gathers ? LEAST_LIMIT_MS : liveness_limit_ms(settings);
}

const char *liveness_name(enum liveness liveness)
{
    static const char *const names[] = {"stopped", "stalled", "running"};
    return names[liveness];
}
