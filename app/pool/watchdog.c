/* Compares each slot's process with the last look at it. */
#include "pool/watchdog.h"

#include "base/logger.h"
#include "shm/liveness.h"
#include "shm/process.h"

#include <inttypes.h>
#include <signal.h>

static bool watchdog_attach(struct watchdog *dog, const struct settings *settings)
{
    struct err err;
    if (dog->shm != NULL && !shm_is_removed(dog->shm))
        return true;
    shm_detach(dog->shm);
    dog->shm = NULL;
    if (shm_attach(settings, &dog->shm, &err))
        return true;
    LOGGER_EVENT(LOGGER_WARN, "pool", "cannot watch for frozen processes",
                 {"reason", slice_of(err.text)});
    return false;
}

static bool watched_has_progressed(struct watched *watched, const struct slot_info *slot)
{
    struct process_activity activity = process_activity(slot->pid);
    uint64_t progress = slot->heartbeat_ms + activity.work; /* both only rise */
    bool progressed = activity.held_up || progress != watched->progress ||
                      slot->generation != watched->generation;
    watched->progress = progress;
    watched->generation = slot->generation;
    return progressed;
}

void watchdog_look(struct watchdog *dog, const struct settings *settings)
{
    static const char *const names[] = {
        [SLOT_WORKER] = "worker", [SLOT_FLUSHER] = "flusher", [SLOT_KEEPER] = "keeper"};
    struct slot_info slot;
    if (!watchdog_attach(dog, settings))
        return;
    for (uint32_t i = 0; slot_read(dog->shm, i, &slot); i++) {
        struct watched *watched = &dog->slots[i];
        uint64_t limit_ms = liveness_limit_of_slot(&slot, settings);
        if (!slot.alive || watched_has_progressed(watched, &slot)) {
            watched->idle_looks = 0;
        } else if (++watched->idle_looks * WATCHDOG_LOOK_MS >= limit_ms) {
            logger_error("pool",
                         "queen-%s %" PRId32 " has made no progress for %" PRIu64 " s: killing it",
                         names[slot.kind], slot.pid, watched->idle_looks * WATCHDOG_LOOK_MS / 1000);
            (void)kill(slot.pid, SIGKILL);
            watched->idle_looks = 0;
        }
    }
}
