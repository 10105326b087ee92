/* Request counts and durations by route, for the whole host. All workers add to the same cells
 * without a lock, so the figures outlive any worker. A cell is found by the route's text, which
 * lets workers of two releases share the table. */
#ifndef SHM_ROUTE_STATS_H
#define SHM_ROUTE_STATS_H

#include "shm/shm.h"

#include <stdatomic.h>
#include <stdint.h>

enum {
    ROUTE_STATS_CELLS = 256,   /* well above the number of routes */
    ROUTE_STATS_STATUSES = 20, /* different statuses of one route */
    ROUTE_STATS_BUCKETS = 14,
};

/* Upper bounds of the duration buckets; the last one is UINT64_MAX. */
extern const uint64_t route_stats_bounds_us[ROUTE_STATS_BUCKETS];

struct route_stats_key {
    char method[8];
    char route[96];
    bool long_poll; /* counted apart, because it is slow on purpose */
};

struct route_stats {
    _Atomic uint64_t hash; /* of the key; 0 in a free cell */
    _Atomic bool named;    /* the key is written */
    struct route_stats_key key;
    _Atomic uint64_t sum_us;
    _Atomic uint64_t buckets[ROUTE_STATS_BUCKETS]; /* not cumulative */
    struct {
        _Atomic uint64_t status, count; /* status 0 is unused */
    } statuses[ROUTE_STATS_STATUSES];
};

/* The unused bytes of the key must be zero. */
void route_stats_add(struct shm *shm, const struct route_stats_key *key, int status,
                     uint64_t duration_us);

/* The cell at an index below ROUTE_STATS_CELLS, or NULL if it is free. */
const struct route_stats *route_stats_at(const struct shm *shm, size_t index);

#endif
