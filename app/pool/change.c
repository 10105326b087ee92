/* Scale and reload. Both replace all workers: nginx keeps its connections, so a worker that was
 * only added would get no share of the existing traffic. */
#include "pool/change.h"

#include "base/clock.h"
#include "base/control.h"
#include "base/logger.h"
#include "base/program.h"
#include "base/settings_file.h"
#include "ctl/ctl.h"
#include "shm/slots.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    CLIENT_PATIENCE_S = 2,
    RESTART_MS = 30000, /* for the flusher or keeper to be started again by its supervisor */
    RESTART_TICK_MS = 20,
    SESSIONS_END_MS = 200, /* for PostgreSQL to notice that workers have gone */
};

/* Connections that PostgreSQL would still accept; -1 when it cannot be asked. */
static long free_connections(const struct settings *settings)
{
    struct err ignored;
    PGconn *pg = ctl_connect(settings, &ignored);
    if (pg == NULL)
        return -1;
    PGresult *r = PQexec(pg, "set local statement_timeout = '5s';"
                             "select greatest(0, current_setting('max_connections')::int"
                             " - current_setting('superuser_reserved_connections')::int"
                             " - sum(numbackends) + 1) from pg_stat_database");
    long n = PQresultStatus(r) == PGRES_TUPLES_OK ? strtol(PQgetvalue(r, 0, 0), NULL, 10) : -1;
    PQclear(r);
    PQfinish(pg);
    return n;
}

static bool has_room(const struct pool *pool, const struct generation *next, struct err *err)
{
    size_t together = next->size + pool->current.size + pool_count(pool, CHILD_RETIRING);
    if (together > (size_t)next->settings.worker_slots)
        return err_set(err, "old and new workers need %zu slots together; QUEEN_WORKER_SLOTS is %d",
                       together, (int)next->settings.worker_slots);
    long needed = (long)next->size * (long)settings_worker_connections(&next->settings);
    long available = free_connections(&next->settings);
    if (available >= 0 && available < needed)
        return err_set(err,
                       "the new workers need %ld database connections and %ld are free: raise "
                       "max_connections, or set QUEEN_WORKERS and restart",
                       needed, available);
    return true;
}

/* Workers that are left from an earlier change give way if the new ones would not fit. */
static bool replace_workers(struct pool *pool, struct generation *next, int client, struct err *err)
{
    generation_fit(next);
    if (pool_count(pool, CHILD_RETIRING) > 0 && !has_room(pool, next, err)) {
        pool_end_retiring(pool);
        (void)pool_step(pool, -1, SESSIONS_END_MS);
    }
    if (!has_room(pool, next, err) || !pool_replace(pool, next, err))
        return false;
    generation_record_size(&pool->current);
    (void)dprintf(client, "workers: %zu (the old ones exit when their requests are answered)\n",
                  pool->current.size);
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
        !pool_run(pool, next, migrate, client, err) || !replace_workers(pool, next, client, err))
        return err_prefix(err, "not reloaded");
    if (!front_end(pool, &pool->current, "reload", client, err) ||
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

void change_fit(struct pool *pool)
{
    struct generation next;
    struct err err;
    generation_copy(&next, &pool->current);
    generation_fit(&next);
    if (!next.provisional && !pool_replace(pool, &next, &err))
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
