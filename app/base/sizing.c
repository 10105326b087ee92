/* The number of workers, from the cores and the database's connections. */
#include "base/sizing.h"

#include <sched.h>
#include <stdlib.h>

enum {
    KEEPER_CONNECTIONS = 7,
    MOST_CORES = 8192, /* Linux refuses a set that is smaller than its own */
};

static int64_t positive_variable(const char *name, int64_t otherwise)
{
    const char *text = getenv(name);
    char *end = NULL;
    int64_t n = text != NULL ? strtol(text, &end, 10) : 0;
    return n > 0 && (*end == '\0' || *end == ',') ? n : otherwise;
}

/* Counted as nproc does, because the scripts size nginx and PostgreSQL with that. */
static int64_t core_count(void)
{
    cpu_set_t set[MOST_CORES / CPU_SETSIZE];
    int allowed = sched_getaffinity(0, sizeof set, set) == 0 ? CPU_COUNT_S(sizeof set, set) : 1;
    int64_t cores = positive_variable("OMP_NUM_THREADS", allowed);
    int64_t limit = positive_variable("OMP_THREAD_LIMIT", cores);
    return cores < limit ? cores : limit;
}

int64_t sizing_default_workers(const struct settings *s)
{
    int64_t cores = core_count();
    int64_t workers = cores < s->worker_slots ? (cores + 1) / 2 : s->worker_slots / 2;
    return workers > 1 ? workers : 1;
}

int64_t sizing_workers_within(const struct settings *s, int64_t room)
{
    int64_t workers = sizing_default_workers(s);
    if (sizing_host_connections(s, workers) <= room)
        return workers;
    workers = (room - sizing_host_connections(s, 0)) / settings_worker_connections(s) / 2;
    return workers > 1 ? workers : 1;
}

int64_t sizing_host_connections(const struct settings *s, int64_t workers)
{
    return workers * settings_worker_connections(s) + s->flusher_connections + KEEPER_CONNECTIONS;
}
