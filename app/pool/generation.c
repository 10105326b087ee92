/* Loading and comparing the settings of generations. */
#include "pool/generation.h"

#include "base/logger.h"
#include "base/program.h"
#include "base/sizing.h"
#include "pg/capacity.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Where the instance's data and sockets are, and what all its processes must agree on. */
static const char *const need_restart[] = {"QUEEN_RUN_DIR",      "FILE_BUFFER_DIR",
                                           "QUEEN_SOCKET",       "QUEEN_SOCKET_GROUP",
                                           "QUEEN_NGINX",        "QUEEN_PORT",
                                           "QUEEN_BIND",         "QUEEN_WORKER_SLOTS",
                                           "QUEEN_ACK_REGISTRY", "QUEEN_ACK_REGISTRY_MB",
                                           "QUEEN_READY_BOARD",  "QUEEN_READY_BOARD_MB",
                                           "QUEEN_DEDUP_CACHE",  "QUEEN_DEDUP_CACHE_MB"};

/* The C library never frees or changes a string of the environment, so the pointers suffice. */
static char **environment_copy(void)
{
    size_t n = 0;
    while (environ != NULL && environ[n] != NULL)
        n++;
    char **copy = mem_zalloc((n + 1) * sizeof *copy);
    for (size_t i = 0; i < n; i++)
        copy[i] = environ[i];
    return copy;
}

static void environment_restore(char **entries)
{
    (void)clearenv();
    for (; *entries != NULL; entries++)
        if (putenv(*entries) != 0)
            die("out of memory for the environment");
}

void generation_enter(const struct generation *g)
{
    environment_restore(g->environment);
}

bool generation_resize(struct generation *g, const char *count, struct err *err)
{
    char *end;
    long n = strtol(count, &end, 10);
    if (*end != '\0' || n < 1 || n > g->settings.worker_slots)
        return err_set(err, "the number of workers must be from 1 to %d (QUEEN_WORKER_SLOTS)",
                       (int)g->settings.worker_slots);
    g->size = (size_t)n;
    g->provisional = false;
    return true;
}

static FILE *size_record_open(const struct generation *g, const char *mode)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/scale", g->settings.run_dir);
    return fopen(path, mode);
}

void generation_record_size(const struct generation *g)
{
    if (g->provisional)
        return;
    FILE *record = size_record_open(g, "we");
    if (record != NULL)
        (void)fprintf(record, "%zu %zu\n", g->configured, g->size);
    if (record == NULL || fclose(record) != 0)
        logger_warn("pool", "cannot record the number of workers: %s", strerror(errno));
}

static bool generation_find_size(struct generation *g, struct err *err)
{
    g->size = (size_t)sizing_default_workers(&g->settings);
    g->provisional = g->size > 1;
    if (*g->settings.workers != '\0' && !generation_resize(g, g->settings.workers, err))
        return err_prefix(err, "QUEEN_WORKERS");
    g->configured = *g->settings.workers != '\0' ? g->size : 0;
    FILE *record = size_record_open(g, "re");
    if (record == NULL)
        return true;
    size_t configured, size;
    if (fscanf(record, "%4zu %4zu", &configured, &size) == 2 && configured == g->configured &&
        size >= 1 && size <= (size_t)g->settings.worker_slots) {
        g->size = size;
        g->provisional = false;
    }
    (void)fclose(record);
    return true;
}

void generation_fit(struct generation *g, PGconn *pg, size_t running, struct err *err)
{
    int64_t capacity = 0, own = sizing_least_connections(&g->settings, (int64_t)running);
    g->provisional = pg == NULL || !capacity_count(pg, own, &capacity, err);
    if (g->provisional && g->size > 1)
        logger_warn("pool", "one worker runs until the database answers: %s", err->text);
    g->size = (size_t)sizing_workers_within(&g->settings, capacity);
    size_t wanted = (size_t)sizing_default_workers(&g->settings);
    if (!g->provisional && g->size < wanted)
        logger_warn("pool",
                    "%zu workers instead of %zu: PostgreSQL has room for %ld connections. Raise "
                    "its max_connections, or set QUEEN_WORKERS",
                    g->size, wanted, (long)capacity);
}

/* Copies what the next load overwrites: the environment, and a URL that was read from a file. */
static void generation_detach(struct generation *g)
{
    size_t size = strlen(g->settings.database_url) + 1;
    g->database_url = memcpy(mem_alloc(size), g->settings.database_url, size);
    g->settings.database_url = g->database_url;
    g->environment = environment_copy();
}

bool generation_load(struct generation *out, struct err *err)
{
    static char **original;
    if (original == NULL)
        original = environment_copy();
    environment_restore(original);
    *out = (struct generation){0};
    if (!settings_load(&out->settings, err) || !generation_find_size(out, err))
        return false;
    (void)setenv("QUEEN_CONFIG", "/dev/null", 1);
    generation_detach(out);
    char path[PATH_MAX];
    program_sibling(WORKER_PROGRAM, path);
    out->program = open(path, O_PATH | O_CLOEXEC); /* a failure shows when the workers start */
    return true;
}

void generation_copy(struct generation *out, const struct generation *from)
{
    generation_enter(from);
    *out = *from;
    if (from->program > 0)
        out->program = fcntl(from->program, F_DUPFD_CLOEXEC, 1);
    generation_detach(out);
}

void generation_free(struct generation *g)
{
    if (g->program > 0)
        (void)close(g->program);
    free(g->environment);
    free(g->database_url);
    *g = (struct generation){0};
}

/* The effective value, so that writing out a default is not a change. Valid while text is. */
static struct slice setting_line(const struct generation *g, const char *name, struct buf *text)
{
    char start[64];
    (void)snprintf(start, sizeof start, "\n%s=", name);
    buf_clear(text);
    buf_putc(text, '\n');
    settings_describe(&g->settings, false, text);
    buf_putc(text, '\0');
    const char *line = strstr(text->p, start);
    if (line == NULL)
        die("%s is not a setting", name);
    return (struct slice){line + 1, strcspn(line + 1, "\n")};
}

bool generation_may_follow(const struct generation *next, const struct generation *now,
                           struct err *err)
{
    struct buf names = {0}, before = {0}, after = {0};
    /* A secret, which settings_describe() hides. */
    if (strcmp(next->settings.database_url, now->settings.database_url) != 0)
        BUF_PUT_LITERAL(&names, " QUEEN_DATABASE_URL");
    for (size_t i = 0; i < sizeof need_restart / sizeof *need_restart; i++)
        if (!slice_equal(setting_line(now, need_restart[i], &before),
                         setting_line(next, need_restart[i], &after)))
            buf_printf(&names, " %s", need_restart[i]);
    bool may = names.n == 0 ||
               err_set(err, "these settings need a full restart:%.*s", (int)names.n, names.p);
    buf_free(&names);
    buf_free(&before);
    buf_free(&after);
    return may;
}
