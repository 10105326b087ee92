/* The keeper's look at the disk, the ballast file and the size of the WAL. */
#include "keeper/headroom.h"

#include "base/logger.h"
#include "base/settings_file.h"
#include "base/table.h"
#include "keeper/upkeep.h"
#include "pg/periodic.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOOK_MS = 1000,
    CLOSE_LOOK_MS = 100, /* once the WAL had to shrink */
    BALLAST_MOST_MIB = 64,
    MIB_PER_PACE = 64, /* of the reserve */
    PACE_MOST = 20,
    WAL_LEAST_MIB = 32,   /* two segments of the default size */
    WAL_USUAL_MIB = 2048, /* max_wal_size of deploy/private-postgres.sh */
};

/* The content of headroom.conf. */
struct cluster_limits {
    unsigned wal_mib;
    unsigned pace; /* of vacuums in units of about 40 MB a second; 0 = no limit */
    bool full;
};

struct headroom {
    struct keeper *keeper;
    struct loop_timer look;
    struct pg_periodic reload;
    struct cluster_limits wanted, sent, loaded; /* loaded is all zero until the first reload */
    bool private_cluster;
    bool unwritable; /* the last write of headroom.conf failed */
};

static void cluster_path(const struct headroom *h, const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/postgres/%s", h->keeper->settings.run_dir, name);
}

/* It is made only with room to spare, so that making it never causes a refusal. */
static void ballast_adjust(const struct headroom *h, const struct disk *d)
{
    char path[PATH_MAX];
    struct stat st;
    uint64_t whole = BALLAST_MOST_MIB * DISK_MIB;
    if (whole > d->size / 16)
        whole = d->size / 16;
    cluster_path(h, "ballast", path);
    uint64_t held = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
    if (held > whole / 2 && d->free < whole / 2) {
        if (truncate(path, (off_t)(whole / 2)) == 0)
            logger_warn("storage", "the disk is full: half of %s is released", path);
    } else if (held < whole && d->free > d->reserve + d->relief + 2 * whole) {
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
        if (fd < 0)
            return;
        (void)posix_fallocate(fd, 0, (off_t)whole);
        (void)close(fd);
    }
}

/* Between a sixteenth and a quarter of the room above the reserve. The gap keeps the WAL's own
 * growth from changing the limit back. */
static unsigned wal_limit_mib(unsigned mib, const struct disk *d)
{
    uint64_t room_mib = d->free > d->reserve ? (d->free - d->reserve) / DISK_MIB : 0;
    while (mib > WAL_LEAST_MIB && mib > room_mib / 4)
        mib /= 2;
    while (mib < WAL_USUAL_MIB && mib < room_mib / 16)
        mib *= 2;
    return mib;
}

/* A vacuum writes as much WAL as it cleans. The reserve must hold what it writes during a
 * checkpoint. */
static unsigned vacuum_pace(const struct disk *d)
{
    uint64_t pace = d->reserve / (MIB_PER_PACE * DISK_MIB);
    return pace < 1 ? 1 : pace > PACE_MOST ? PACE_MOST : (unsigned)pace;
}

static bool limits_are_loaded(const struct headroom *h)
{
    return h->wanted.wal_mib == h->loaded.wal_mib && h->wanted.pace == h->loaded.pace &&
           h->wanted.full == h->loaded.full;
}

static void headroom_look(struct loop_timer *timer)
{
    struct headroom *h = TABLE_OWNER(timer, struct headroom, look);
    struct keeper *k = h->keeper;
    bool was_full = k->space.full;
    k->space = space_look(k->shm, &k->settings, 0);
    if (k->space.full && !was_full)
        upkeep_wake(k->upkeep);
    if (h->private_cluster && k->space.disk.measured) {
        ballast_adjust(h, &k->space.disk);
        h->wanted.wal_mib = wal_limit_mib(h->wanted.wal_mib, &k->space.disk);
        h->wanted.pace = h->wanted.wal_mib == WAL_LEAST_MIB ? vacuum_pace(&k->space.disk) : 0;
        h->wanted.full = *k->settings.data_dir != '\0' ? k->space.exhausted : k->space.full;
        if (!limits_are_loaded(h))
            pg_periodic_wake(&h->reload, loop_now_ms(k->loop));
    }
    uint64_t pause_ms = h->wanted.wal_mib < WAL_USUAL_MIB ? CLOSE_LOOK_MS : LOOK_MS;
    loop_timer_set(k->loop, timer, loop_now_ms(k->loop) + pause_ms);
}

/* Under another name first: PostgreSQL would not start with half a line. */
static bool limits_write(const struct headroom *h)
{
    char path[PATH_MAX], draft[PATH_MAX];
    unsigned mib = h->wanted.wal_mib, pace = h->wanted.pace;
    cluster_path(h, "headroom.conf", path);
    cluster_path(h, "headroom.new", draft);
    FILE *file = fopen(draft, "we");
    if (file == NULL)
        return false;
    (void)fprintf(file, "# Written by queen-keeper.\nqueen.storage_full = %s\n",
                  h->wanted.full ? "on" : "off");
    if (pace > 0)
        (void)fprintf(
            file,
            "queen.wal_tight = on\nvacuum_cost_delay = %uus\nautovacuum_vacuum_cost_delay = %ums\n",
            2000 / pace, 40 / pace);
    if (mib < WAL_USUAL_MIB)
        (void)fprintf(file, "max_wal_size = %uMB\nmin_wal_size = %uMB\ncheckpoint_warning = 0\n",
                      mib, mib > WAL_LEAST_MIB ? mib / 2 : mib);
    bool written = fflush(file) == 0 && fdatasync(fileno(file)) == 0;
    return fclose(file) == 0 && written && rename(draft, path) == 0;
}

static uint64_t reload_skip(struct pg_job *job)
{
    struct headroom *h = TABLE_OWNER(job, struct headroom, reload.job);
    if (!h->private_cluster || limits_are_loaded(h))
        return UINT32_MAX;
    bool written = limits_write(h);
    if (!written && !h->unwritable)
        logger_warn("storage", "cannot write postgres/headroom.conf: %s", strerror(errno));
    h->unwritable = !written;
    h->sent = h->wanted;
    return written ? 0 : LOOK_MS;
}

static uint64_t reload_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct headroom *h = TABLE_OWNER(job, struct headroom, reload.job);
    h->loaded = outcome->status == PG_DONE ? h->sent : (struct cluster_limits){0};
    return LOOK_MS;
}

PG_STATEMENT(reload_statement, "headroom_reload", "select pg_reload_conf()");
static const struct pg_step reload_step = {&reload_statement, NULL, reload_done,
                                           "cannot apply postgres/headroom.conf"};

struct headroom *headroom_new(struct keeper *keeper)
{
    const struct settings *s = &keeper->settings;
    struct headroom *h = mem_alloc(sizeof *h);
    *h = (struct headroom){
        .keeper = keeper,
        .look.fire = headroom_look,
        .reload = {.first = &reload_step, .component = "storage", .skip = reload_skip},
        .wanted.wal_mib = WAL_USUAL_MIB,
        .private_cluster = settings_is_private_cluster(s->database_url, s->run_dir),
    };
    pg_periodic_start(&h->reload, keeper->loop, keeper->lane);
    headroom_look(&h->look);
    return h;
}

void headroom_free(struct headroom *h)
{
    pg_periodic_stop(&h->reload);
    loop_timer_cancel(h->keeper->loop, &h->look);
    free(h);
}
