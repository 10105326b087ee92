/* The table of request figures: open addressing, and no cell is ever freed. */
#include "shm/route_stats.h"

#include "shm/layout.h"

#include <xxhash.h>

const uint64_t route_stats_bounds_us[ROUTE_STATS_BUCKETS] = {
    1000,   2500,   5000,    10000,   25000,    50000,    100000,
    250000, 500000, 1000000, 2500000, 10000000, 60000000, UINT64_MAX};

/* Stores the value if the place is free. True if the place holds the value afterwards. */
static bool place_claim(_Atomic uint64_t *place, uint64_t value)
{
    uint64_t found = atomic_load(place);
    return (found == 0 && atomic_compare_exchange_strong(place, &found, value)) || found == value;
}

static struct route_stats *route_stats_find(struct shm *shm, const struct route_stats_key *key)
{
    uint64_t hash = XXH3_64bits(key, sizeof *key) | UINT64_C(1) << 63;
    for (size_t i = 0; i < ROUTE_STATS_CELLS; i++) {
        struct route_stats *cell = &shm->header->routes[(hash + i) % ROUTE_STATS_CELLS];
        if (!place_claim(&cell->hash, hash))
            continue;
        /* The claiming worker may have been killed. Any other one writes the same bytes. */
        if (!atomic_load(&cell->named)) {
            cell->key = *key;
            atomic_store(&cell->named, true);
        }
        return cell;
    }
    return NULL;
}

void route_stats_add(struct shm *shm, const struct route_stats_key *key, int status,
                     uint64_t duration_us)
{
    struct route_stats *cell = route_stats_find(shm, key);
    if (cell == NULL)
        return;
    size_t bucket = 0;
    while (bucket < ROUTE_STATS_BUCKETS - 1 && duration_us > route_stats_bounds_us[bucket])
        bucket++;
    atomic_fetch_add(&cell->buckets[bucket], 1);
    atomic_fetch_add(&cell->sum_us, duration_us);
    for (size_t i = 0; i < ROUTE_STATS_STATUSES; i++) {
        if (place_claim(&cell->statuses[i].status, (uint64_t)status)) {
            atomic_fetch_add(&cell->statuses[i].count, 1);
            return;
        }
    }
}

const struct route_stats *route_stats_at(const struct shm *shm, size_t index)
{
    const struct route_stats *cell = &shm->header->routes[index];
    return atomic_load(&cell->named) ? cell : NULL;
}
