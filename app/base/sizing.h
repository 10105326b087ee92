/* The defaults that follow from the cores, the memory limit and the database's connections. */
#ifndef BASE_SIZING_H
#define BASE_SIZING_H

#include "base/settings.h"

/* By the CPU affinity and quota. The scripts get it from `queenctl resources`. */
int64_t sizing_cores(void);

/* Half the cores, and at most half the worker slots: a reload runs old and new workers together.
 * deploy/front-end.sh sizes nginx by the same rule. */
int64_t sizing_default_workers(const struct settings *s);

/* QUEEN_WORKERS, or the default. */
int64_t sizing_workers(const struct settings *s);

/* The database connections of a reload under full load: for each worker, and for the rest. */
int64_t sizing_planned_per_worker(const struct settings *s);
int64_t sizing_planned_per_host(const struct settings *s);

/* The default, or fewer, so that `room` database connections suffice for a reload under full load.
 * At least one. */
int64_t sizing_workers_within(const struct settings *s, int64_t room);

enum {
    SIZING_SPARE_CONNECTIONS = 2, /* left free for queenctl, and for lanes that have none */
};

/* Each always keeps one database connection. */
int64_t sizing_worker_lanes(const struct settings *s);

/* Database connections of a host with this many workers, its flusher and keeper included: those
 * that it cannot work without, and those that it opens under full load. */
int64_t sizing_least_connections(const struct settings *s, int64_t workers);
int64_t sizing_most_connections(const struct settings *s, int64_t workers);

/* QUEEN_WORKER_MEMORY_MB. By default the workers share at most a quarter of a memory limit. */
int64_t sizing_body_memory_mb(const struct settings *s);

/* The most that the shared memory may take: a third of a memory limit. SIZE_MAX without one, or if
 * the operator has sized the ack registry or the dedup index. */
size_t sizing_shared_bytes(void);

#endif
