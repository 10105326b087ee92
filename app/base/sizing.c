/* Workers and memory, from the machine's limits and the database's connections. */
#include "base/sizing.h"

#include "base/cgroup.h"
#include "base/settings_file.h"

#include <sched.h>
#include <stdlib.h>

enum {
    STANDING_CONNECTIONS = 4, /* one of the flusher and three of the keeper */
    KEEPER_CONNECTIONS = 7,   /* at most */
    SHARING_KEEPER_CONNECTIONS = 5,
    WORKER_LANES = 8,
    SHARING_WORKER_LANES = 4,
    LEAST_BODY_MEMORY_MB = 64,
    MOST_CORES = 8192, /* Linux refuses a set that is smaller than its own */
};

static int64_t positive_variable(const char *name, int64_t otherwise)
{
    const char *text = getenv(name);
    char *end = NULL;
    int64_t n = text != NULL ? strtol(text, &end, 10) : 0;
    return n > 0 && (*end == '\0' || *end == ',') ? n : otherwise;
}

/* The OMP variables count as they do for nproc. */
int64_t sizing_cores(void)
{
    cpu_set_t set[MOST_CORES / CPU_SETSIZE];
    int allowed = sched_getaffinity(0, sizeof set, set) == 0 ? CPU_COUNT_S(sizeof set, set) : 1;
    int64_t quota = cgroup_cores();
    int64_t cores = positive_variable("OMP_NUM_THREADS", allowed < quota ? allowed : quota);
    int64_t limit = positive_variable("OMP_THREAD_LIMIT", cores);
    return cores < limit ? cores : limit;
}

int64_t sizing_default_workers(const struct settings *s)
{
    int64_t cores = sizing_cores();
    int64_t workers = cores < s->worker_slots ? (cores + 1) / 2 : s->worker_slots / 2;
    return workers > 1 ? workers : 1;
}

int64_t sizing_workers(const struct settings *s)
{
    int64_t workers = strtol(s->workers, NULL, 10);
    return workers > 0 ? workers : sizing_default_workers(s);
}

int64_t sizing_planned_per_worker(const struct settings *s)
{
    return settings_worker_connections(s) + sizing_worker_lanes(s);
}

int64_t sizing_planned_per_host(const struct settings *s)
{
    return sizing_most_connections(s, 0) + SIZING_SPARE_CONNECTIONS;
}

int64_t sizing_workers_within(const struct settings *s, int64_t room)
{
    int64_t wanted = sizing_default_workers(s);
    int64_t fit = (room - sizing_planned_per_host(s)) / sizing_planned_per_worker(s);
    return fit >= wanted ? wanted : fit > 1 ? fit : 1;
}

int64_t sizing_worker_lanes(const struct settings *s)
{
    return s->share_connections ? SHARING_WORKER_LANES : WORKER_LANES;
}

int64_t sizing_least_connections(const struct settings *s, int64_t workers)
{
    return workers * sizing_worker_lanes(s) + STANDING_CONNECTIONS;
}

int64_t sizing_most_connections(const struct settings *s, int64_t workers)
{
    return workers * settings_worker_connections(s) + s->flusher_connections +
           (s->share_connections ? SHARING_KEEPER_CONNECTIONS : KEEPER_CONNECTIONS);
}

int64_t sizing_body_memory_mb(const struct settings *s)
{
    int64_t share = (cgroup_memory_bytes() >> 20) / 4 / sizing_workers(s);
    if (settings_env("QUEEN_WORKER_MEMORY_MB") != NULL || share >= s->max_memory_mb)
        return s->max_memory_mb;
    return share > LEAST_BODY_MEMORY_MB ? share : LEAST_BODY_MEMORY_MB;
}

size_t sizing_shared_bytes(void)
{
    static int64_t limit; /* read once: the dedup index asks whenever it grows */
    if (limit == 0)
        limit = cgroup_memory_bytes();
    bool chosen = settings_env("QUEEN_DEDUP_CACHE_MB") != NULL ||
                  settings_env("QUEEN_ACK_REGISTRY_MB") != NULL;
    return chosen || limit == INT64_MAX ? SIZE_MAX : (size_t)limit / 3;
}
