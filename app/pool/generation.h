/* A generation: the settings and size of a set of workers that are started together.
 *
 * It holds a complete environment. A worker that replaces a crashed one therefore gets the settings
 * of its siblings, whatever the settings file says by then. It also holds the worker's program
 * open, because one that is installed later may need a migration that has not run. */
#ifndef POOL_GENERATION_H
#define POOL_GENERATION_H

#include "base/settings.h"

#include <libpq-fe.h>

#define WORKER_PROGRAM "queen-worker"

struct generation {
    struct settings settings;
    char *database_url; /* owned; settings points here */
    char **environment; /* the array is owned; its strings live as long as the process */
    int program;        /* descriptor of queen-worker; none unless it is above 0 */
    size_t configured;  /* workers by QUEEN_WORKERS; 0 if it is not set */
    size_t size;        /* workers to run: differs after `queenctl scale` or generation_fit() */
    bool provisional;   /* the size is a default that has not been fitted to the database yet */
};

/* Reads the settings files over the environment that the process was started with. */
[[nodiscard]] bool generation_load(struct generation *out, struct err *err);
void generation_copy(struct generation *out, const struct generation *from);
void generation_free(struct generation *g);

/* Makes its environment that of this process, for libpq and for exec. */
void generation_enter(const struct generation *g);

/* Sets the size from a number that the operator wrote. */
[[nodiscard]] bool generation_resize(struct generation *g, const char *count, struct err *err);

/* Fits a provisional size to the connections that PostgreSQL has: a worker without connections
 * fails its share of the requests. If PostgreSQL does not answer, it is 1 and stays provisional.
 * pg is NULL then, and err says why. `running` workers are about to be replaced. */
void generation_fit(struct generation *g, PGconn *pg, size_t running, struct err *err);

/* Records a final size in the run directory. generation_load() takes it from there for as long
 * as QUEEN_WORKERS stays the same. A start of the instance removes the record. */
void generation_record_size(const struct generation *g);

/* Fails, naming them, when the two differ in settings that only a full restart can change. */
[[nodiscard]] bool generation_may_follow(const struct generation *next,
                                         const struct generation *now, struct err *err);

#endif
