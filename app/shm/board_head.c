/* What the processes of a host tell each other about pops of many queues. */
#include "shm/board_tables.h"

#include "base/clock.h"

/* Other hosts send hints for longer than this after the last waiting poll (keeper/hosts.h). */
#define WATCH UINT64_C(10000000)

/* An hour, because a consumer whose slots are all busy makes no pop until one of its jobs ends. */
#define LISTS_SERVED UINT64_C(3600000000)

bool board_serves_lists(struct shm *shm)
{
    uint64_t served = atomic_load(&board_head(shm)->lists_served);
    return served != 0 && served + LISTS_SERVED > clock_mono_us();
}

bool board_needs_watch(struct shm *shm)
{
    uint64_t wanted = atomic_load(&board_head(shm)->watch_wanted);
    return wanted != 0 && wanted + WATCH > clock_mono_us();
}

void board_watched(struct shm *shm, uint64_t from_us, uint64_t upto_us)
{
    struct board_head *head = board_head(shm);
    if (from_us > atomic_load(&head->watched_upto))
        atomic_store(&head->watched_from, from_us);
    atomic_store(&head->watched_upto, upto_us);
}

void board_keep_labels(struct shm *shm, uint32_t ms)
{
    atomic_store(&board_head(shm)->labels_kept_until, clock_mono_us() + ms * UINT64_C(1000));
}

bool board_keeps_labels(struct shm *shm)
{
    return clock_mono_us() < atomic_load(&board_head(shm)->labels_kept_until);
}

void board_count_deletion(struct shm *shm)
{
    atomic_fetch_add(&board_head(shm)->deletions, 1);
}

uint64_t board_deletions(struct shm *shm)
{
    return atomic_load(&board_head(shm)->deletions);
}
