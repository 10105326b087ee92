/* Scale and reload. Both replace all workers: nginx keeps its connections, so a worker that was
 * only added would get no share of the existing traffic. */
#include "pool/change.h"

#include "base/clock.h"
#include "base/control.h"
#include "base/logger.h"
#include "base/program.h"
#include "base/run_file.h"
#include "base/settings_file.h"
#include "base/sizing.h"
#include "pg/blocking.h"
#include "pg/capacity.h"
#include "pg/limit.h"
#include "shm/slots.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define FIT_LOCK_KEY "x'717565656e666974'::bigint" /* "queenfit" */

enum {
    CLIENT_PATIENCE_S = 2,
    RESTART_MS = 30000, /* for the flusher or keeper to be started again by its supervisor */
    RESTART_TICK_MS = 20,
    SESSIONS_END_MS = 200, /* for PostgreSQL to notice that workers have gone */
    CONNECT_MS = 2000,     /* for new workers to take their connections */
    CONNECT_TICK_MS = 50,
};

/* The database connections that new workers can have. */
struct vacancy {
    int64_t beside;  /* while the current workers run */
    int64_t instead; /* once they have gone */
};

/* A database that is away sets no limit on `instead`: the new workers wait as the old ones do. */
static struct vacancy vacancy_count(const struct pool *pool)
{
    const struct settings *s = &pool->current.settings;
    int64_t running = (int64_t)pool->current.size, vacant, capacity;
    struct vacancy vacancy = {0, INT64_MAX};
    struct err ignored, refusal;
    /* One attempt decides: a second one might find a connection that has just become free. */
    PGconn *pg = pg_connect_blocking(s->database_url, PQERRORS_VERBOSE, false, &refusal);
    if (pg == NULL && pg_limit_reached(refusal.text))
        vacancy.instead = running * sizing_worker_lanes(s);
    else if (pg != NULL && capacity_count(pg, 0, &vacant, &ignored) &&
             capacity_count(pg, sizing_most_connections(s, running), &capacity, &ignored))
        vacancy = (struct vacancy){vacant, capacity - sizing_least_connections(s, 0)};
    PQfinish(pg);
    return vacancy;
}

static bool has_slots(const struct pool *pool, const struct generation *next, struct err *err)
{
    size_t together = next->size + pool->current.size + pool_count(pool, CHILD_RETIRING);
    return together <= (size_t)next->settings.worker_slots ||
           err_set(err, "old and new workers need %zu slots together; QUEEN_WORKER_SLOTS is %d",
                   together, (int)next->settings.worker_slots);
}

/* Starts workers whose number is a default. Hosts that start at once take turns under an advisory
 * lock, so that each counts the connections of those before it. */
static bool start_fitted(struct pool *pool, struct generation *next, struct err *err)
{
    int64_t before = CAPACITY_POOLED, now;
    PGconn *pg = sql_connect(&next->settings, false, err);
    if (pg != NULL && capacity_count(pg, 0, &before, err) && before != CAPACITY_POOLED)
        (void)sql_run(pg, "set lock_timeout = '10s'; select pg_advisory_lock(" FIT_LOCK_KEY ")", 0,
                      NULL, NULL);
    size_t running = pool->current.size;
    generation_fit(next, pg, running, err);
    bool counted =
        !next->provisional && capacity_count(pg, 0, &before, err) && before != CAPACITY_POOLED;
    bool started = (next->provisional && running > 0) || pool_replace(pool, next, err);
    int64_t taken = ((int64_t)pool->current.size - (int64_t)running) *
                    sizing_worker_lanes(&pool->current.settings);
    uint64_t deadline = clock_mono_ms() + CONNECT_MS;
    while (started && counted && !pool->stopping && clock_mono_ms() < deadline &&
           capacity_count(pg, 0, &now, err) && now > before - taken && now > 1)
        (void)pool_step(pool, -1, CONNECT_TICK_MS);
    PQfinish(pg);
    return started;
}

bool change_start(struct pool *pool, struct generation *next, struct err *err)
{
    run_file_remove(&next->settings, RUN_FILE_DRAINING);
    run_file_remove(&next->settings, RUN_FILE_BALANCED);
    return next->provisional ? start_fitted(pool, next, err) : pool_replace(pool, next, err);
}

/* Workers that fit now may still take what other clients of the database need. */
static void warn_of_connections(const struct generation *g, struct vacancy vacancy, int client)
{
    const struct settings *s = &g->settings;
    int64_t each = sizing_planned_per_worker(s), rest = sizing_planned_per_host(s);
    int64_t sum = (int64_t)g->size * each + rest, standing = sizing_least_connections(s, 0);
    if (sum - standing <= vacancy.instead)
        return;
    struct err warning;
    (void)err_set(&warning,
                  "this host can need %zu x %ld + %ld = %ld database connections, and PostgreSQL "
                  "has room for %ld: raise max_connections or the role's or database's limit, or "
                  "run fewer workers",
                  g->size, (long)each, (long)rest, (long)sum, (long)(vacancy.instead + standing));
    logger_warn("pool", "%s", warning.text);
    (void)dprintf(client, "warning: %s\n", warning.text);
}

/* Old workers give way if the new ones do not fit beside them: first those that are left from an
 * earlier change, then the current ones. They answer their parked polls early. */
static bool replace_workers(struct pool *pool, struct generation *next, int client, struct err *err)
{
    if (next->provisional) {
        PGconn *pg = sql_connect(&next->settings, false, err);
        generation_fit(next, pg, pool->current.size, err);
        PQfinish(pg);
    }
    int64_t needed = (int64_t)next->size * sizing_worker_lanes(&next->settings);
    struct vacancy vacancy = vacancy_count(pool);
    if (pool_count(pool, CHILD_RETIRING) > 0 &&
        (vacancy.beside < needed || !has_slots(pool, next, err))) {
        pool_end_retiring(pool);
        (void)pool_step(pool, -1, SESSIONS_END_MS);
        vacancy = vacancy_count(pool);
    }
    if (!has_slots(pool, next, err))
        return false;
    if (vacancy.beside < needed && vacancy.instead < needed)
        return err_set(err,
                       "the new workers need %ld database connections and %ld are free: raise "
                       "max_connections or the role's or database's limit, or run fewer workers",
                       (long)needed, vacancy.instead > 0 ? (long)vacancy.instead : 0);
    if (!pool_replace(pool, next, err))
        return false;
    if (vacancy.beside < needed) {
        (void)dprintf(client, "database connections are short: the old workers end their polls\n");
        pool_end_retiring(pool);
    }
    generation_record_size(&pool->current);
    (void)dprintf(client, "workers: %zu (the old ones exit when their requests are answered)\n",
                  pool->current.size);
    warn_of_connections(&pool->current, vacancy, client);
    return true;
}

/* The live process of a kind; 0 when there is none. */
static pid_t slot_owner(struct shm *shm, enum slot_kind kind)
{
    struct slot_info slot;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++)
        if (slot.kind == kind && slot.alive)
            return slot.pid;
    return 0;
}

/* Stops the flusher or the keeper, and waits until its supervisor has started the next. */
static bool restart(struct pool *pool, enum slot_kind kind, const char *name, struct err *err)
{
    struct shm *shm;
    if (!shm_attach(&pool->current.settings, &shm, err))
        return false;
    uint64_t deadline = clock_mono_ms() + RESTART_MS;
    pid_t old = slot_owner(shm, kind);
    bool done = old == 0;
    if (!done)
        (void)kill(old, SIGTERM);
    while (!done && !pool->stopping && clock_mono_ms() < deadline) {
        (void)pool_step(pool, -1, RESTART_TICK_MS);
        pid_t now = slot_owner(shm, kind);
        done = now != 0 && now != old;
    }
    shm_detach(shm);
    return done || err_set(err, "%s was stopped and has not been started again", name);
}

/* A pool that runs from the build directory has no bundled nginx, and no script for it. */
static bool front_end(struct pool *pool, const struct generation *g, const char *action, int client,
                      struct err *err)
{
    const char *argv[] = {"front-end.sh", action, NULL};
    char path[PATH_MAX];
    program_sibling(argv[0], path);
    return !g->settings.nginx || access(path, F_OK) != 0 || pool_run(pool, g, argv, client, err);
}

/* Only the pool reads the settings file, so the `queenctl check` that it runs cannot warn. */
static bool load_and_warn(struct generation *next, int client, struct err *err)
{
    bool loaded = generation_load(next, err);
    for (size_t i = 0; settings_file_warning(i) != NULL; i++) {
        logger_warn("settings", "%s", settings_file_warning(i));
        (void)dprintf(client, "warning: %s\n", settings_file_warning(i));
    }
    return loaded;
}

static bool reload(struct pool *pool, struct generation *next, int client, struct err *err)
{
    static const char *const check[] = {"queenctl", "check", NULL};
    static const char *const migrate[] = {"queenctl", "migrate", "--allow-newer", NULL};
    if (!load_and_warn(next, client, err) || !generation_may_follow(next, &pool->current, err) ||
        !pool_run(pool, next, check, client, err) || !front_end(pool, next, "check", client, err) ||
        !pool_run(pool, next, migrate, client, err))
        return err_prefix(err, "not reloaded");
    /* nginx must check host names before a worker serves without tokens. */
    bool nginx_first = pool->current.settings.jwt_enabled && !next->settings.jwt_enabled;
    if ((nginx_first && !front_end(pool, next, "reload", client, err)) ||
        !replace_workers(pool, next, client, err))
        return err_prefix(err, nginx_first ? "reloaded in part" : "not reloaded");
    if ((!nginx_first && !front_end(pool, &pool->current, "reload", client, err)) ||
        !restart(pool, SLOT_FLUSHER, "queen-flusher", err) ||
        !restart(pool, SLOT_KEEPER, "queen-keeper", err))
        return err_prefix(err, "reloaded in part");
    (void)dprintf(client, "reloaded\n");
    return true;
}

static bool change_run(struct pool *pool, const char *request, struct generation *next, int client,
                       struct err *err)
{
    if (strcmp(request, "reload") == 0)
        return reload(pool, next, client, err);
    if (strncmp(request, "scale ", strlen("scale ")) != 0)
        return err_set(err, "unknown command");
    generation_copy(next, &pool->current);
    return (generation_resize(next, request + strlen("scale "), err) &&
            replace_workers(pool, next, client, err)) ||
           err_prefix(err, "not scaled");
}

void change_reload(struct pool *pool)
{
    struct generation next = {0};
    struct err err;
    pool->reload_asked = false;
    if (reload(pool, &next, STDERR_FILENO, &err))
        logger_info("pool", "reloaded on SIGUSR2");
    else
        logger_error("pool", "%s", err.text);
    generation_free(&next);
}

void change_fit(struct pool *pool)
{
    struct generation next;
    struct err err;
    generation_copy(&next, &pool->current);
    if (!start_fitted(pool, &next, &err))
        logger_error("pool", "%s", err.text);
    generation_record_size(&pool->current);
    generation_free(&next);
}

void change_serve(struct pool *pool)
{
    int client = accept4(pool->control, NULL, NULL, SOCK_CLOEXEC);
    if (client < 0)
        return;
    const struct timeval patience = {.tv_sec = CLIENT_PATIENCE_S};
    (void)setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    (void)setsockopt(client, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    char request[64] = {0};
    if (read(client, request, sizeof request - 1) > 0) {
        struct generation next = {0};
        struct err err;
        char outcome = CONTROL_DONE;
        if (!change_run(pool, request, &next, client, &err)) {
            outcome = CONTROL_FAILED;
            logger_error("pool", "%s", err.text);
            (void)dprintf(client, "%s\n", err.text);
        }
        (void)send(client, &outcome, 1, MSG_NOSIGNAL);
        generation_free(&next);
    }
    (void)close(client);
}
