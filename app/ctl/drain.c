/* queenctl drain: marks the host as draining, and waits for what the workers report about it
 * (worker/lifecycle/drain.h). */
#include "base/clock.h"
#include "base/run_file.h"
#include "ctl/ctl.h"
#include "ctl/remote/terminal.h"
#include "log/spool.h"
#include "shm/slots.h"
#include "wire/duration.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { DRAIN_DEFAULT_S = 60, DRAIN_LOOK_US = 100000 };

/* The files decide, because the gauge of the spool needs a running keeper. */
static bool spool_is_empty(const struct settings *settings)
{
    char path[PATH_MAX];
    spool_path(settings, path, sizeof path);
    DIR *dir = opendir(path);
    if (dir == NULL)
        return errno == ENOENT;
    bool empty = true;
    for (const struct dirent *entry; empty && (entry = readdir(dir)) != NULL;) {
        struct stat file;
        if (fnmatch("*" SPOOL_SUFFIX, entry->d_name, 0) == 0)
            empty =
                fstatat(dirfd(dir), entry->d_name, &file, 0) == 0 && file.st_size <= SPOOL_HEADER;
    }
    (void)closedir(dir);
    return empty;
}

static size_t workers_count(struct shm *shm)
{
    uint32_t indexes[SLOT_MOST_WORKERS];
    (void)slot_sweep(shm);
    return slot_workers(shm, NULL, indexes, SLOT_MOST_WORKERS);
}

/* What the command still waits for, or NULL. */
static const char *drain_obstacle(const struct settings *settings, struct shm *shm, bool undo)
{
    struct slot_counters sum;
    size_t workers = workers_count(shm);
    slot_counters_sum(shm, &sum);
    if (sum.draining != (undo ? 0 : workers))
        return "a worker has not reacted; it may be frozen";
    if (undo)
        return NULL;
    if (sum.drained != workers)
        return "it still gets requests; a client may bypass the balancer, or no other host is up";
    return spool_is_empty(settings) ? NULL : "its spool still has pushes";
}

static bool drain_run(const struct settings *settings, struct shm *shm, bool undo, int64_t seconds,
                      struct err *err)
{
    if (undo)
        run_file_remove(settings, RUN_FILE_DRAINING);
    else if (workers_count(shm) == 0)
        return err_set(err, "no worker is running in %s", settings->run_dir);
    else if (!run_file_write(settings, RUN_FILE_DRAINING, "", err))
        return false;
    uint64_t began_ms = clock_mono_ms();
    for (const char *obstacle; (obstacle = drain_obstacle(settings, shm, undo)) != NULL;) {
        if ((clock_mono_ms() - began_ms) / 1000 >= (uint64_t)seconds)
            return err_set(err, "the host is still draining after %lld s: %s", (long long)seconds,
                           obstacle);
        (void)usleep(DRAIN_LOOK_US);
    }
    (void)puts(undo ? "not draining: the host takes requests"
                    : "drained: the host is idle, and its spool is empty");
    return true;
}

static bool seconds_parse(const char *text, int64_t *seconds)
{
    char *end;
    *seconds = strtoll(text, &end, 10);
    return (end != text && *end == '\0' && *seconds >= 0) ||
           duration_parse(text, DURATION_SECOND_MS, seconds);
}

int drain_command(const struct settings *settings, int argc, char **argv)
{
    int64_t seconds = DRAIN_DEFAULT_S;
    bool undo = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--undo") == 0)
            undo = true;
        else if (strcmp(argv[i], "--timeout") == 0 && i + 1 < argc &&
                 seconds_parse(argv[i + 1], &seconds))
            i++;
        else
            return CTL_USAGE;
    }
    struct err err;
    struct shm *shm = ctl_find_segment(settings, &err);
    bool done = shm != NULL && drain_run(settings, shm, undo, seconds, &err);
    if (shm != NULL)
        shm_detach(shm);
    if (!done)
        (void)terminal_error("%s", err.text);
    return done ? CTL_OK : CTL_FAILED;
}
