/* The verdict about disk space. */
#include "shm/space.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/settings_file.h"
#include "shm/layout.h"

#include <inttypes.h>

enum { SPACE_FULL = 1, SPACE_EXHAUSTED = 2, SPACE_UNREADABLE = 4 };
enum { DATABASE_FULL_MS = 10000 };

uint64_t space_credit(const struct space *space)
{
    uint64_t most = space->disk.reserve / 2;
    return space->reusable < most ? space->reusable : most;
}

bool space_is_short(const struct space *space, uint64_t margin)
{
    return space->disk.free + space_credit(space) <= space->disk.reserve + margin;
}

struct space space_read(const struct shm *shm, const struct settings *s)
{
    struct space_cell *cell = &shm->header->space;
    bool was_full = (atomic_load(&cell->verdict) & SPACE_FULL) != 0;
    struct space space = {.disk = disk_measure(s),
                          .reusable = atomic_load(&cell->reusable),
                          .database_full = clock_mono_ms() < atomic_load(&cell->database_full_ms)};
    if (space.disk.measured) {
        space.full = space_is_short(&space, was_full ? space.disk.relief : 0);
        space.exhausted = space.disk.free < space.disk.floor;
    } else if (space.disk.unreadable) {
        /* A mistyped QUEEN_DATA_DIR for another server must not stop an instance that has room. */
        space.full = was_full || settings_is_private_cluster(s->database_url, s->run_dir);
    }
    return space;
}

static void space_log(const struct space *space)
{
    const char *pushes = space->full ? "refused" : "taken";
    if (space->disk.unreadable)
        logger_warn("storage",
                    "QUEEN_DATA_DIR or the private cluster cannot be read: pushes are %s", pushes);
    else
        logger_warn("storage",
                    "the database's disk %s: pushes are %s%s (%" PRIu64 " MiB free, %" PRIu64
                    " MiB reusable, %" PRIu64 " MiB reserved)",
                    space->full ? "is nearly full" : "has room", pushes,
                    space->exhausted ? ", and timers, outbox and spool wait" : "",
                    space->disk.free / DISK_MIB, space->reusable / DISK_MIB,
                    space->disk.reserve / DISK_MIB);
}

struct space space_look(struct shm *shm, const struct settings *s, uint64_t taken)
{
    struct space_cell *cell = &shm->header->space;
    uint64_t reusable = atomic_load(&cell->reusable);
    while (reusable > 0 && !atomic_compare_exchange_weak(&cell->reusable, &reusable,
                                                         reusable > taken ? reusable - taken : 0))
        continue;
    uint32_t before = atomic_load(&cell->verdict);
    struct space space = space_read(shm, s);
    uint32_t verdict = (space.full ? SPACE_FULL : 0U) | (space.exhausted ? SPACE_EXHAUSTED : 0U) |
                       (space.disk.unreadable ? SPACE_UNREADABLE : 0U);
    if (verdict != before && atomic_compare_exchange_strong(&cell->verdict, &before, verdict))
        space_log(&space);
    return space;
}

const char *space_name(const struct space *space)
{
    if (space->database_full || (space->full && space->disk.measured))
        return "full";
    if (space->disk.unreadable)
        return "unknown";
    return space->disk.measured ? "ok" : "unwatched";
}

void space_set_reusable(struct shm *shm, uint64_t bytes)
{
    atomic_store(&shm->header->space.reusable, bytes);
}

void space_note_database_full(struct shm *shm)
{
    atomic_store(&shm->header->space.database_full_ms, clock_mono_ms() + DATABASE_FULL_MS);
}
