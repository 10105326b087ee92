/* Free space and the reserve. What is refused because of them is decided in shm/space.c. */
#include "base/disk.h"

#include "base/settings_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/statvfs.h>

enum { RELIEF_PCT = 2, RESERVE_LEAST_MIB = 64, RESERVE_MOST_MIB = 1024 };

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* A sixteenth of the disk within the bounds, and at most a quarter of a tiny one. */
static uint64_t reserve_in_bytes(const struct settings *s, uint64_t size)
{
    if (s->disk_reserve_mb > 0)
        return (uint64_t)s->disk_reserve_mb * DISK_MIB;
    if (size / 16 < RESERVE_LEAST_MIB * DISK_MIB)
        return least(size / 4, RESERVE_LEAST_MIB * DISK_MIB);
    return least(size / 16, RESERVE_MOST_MIB * DISK_MIB);
}

/* Before initdb has run, the cluster's directory is missing. */
static bool cluster_stat(const struct settings *s, struct statvfs *fs)
{
    char dir[PATH_MAX];
    (void)snprintf(dir, sizeof dir, "%s/postgres/data", s->run_dir);
    return statvfs(dir, fs) == 0 || (errno == ENOENT && statvfs(s->run_dir, fs) == 0);
}

static void disk_apply_percent(struct disk *d, const struct settings *s)
{
    uint64_t reserve = d->size * (uint64_t)(100 - s->disk_high_pct) / 100;
    if (s->disk_reserve_mb > 0 && d->reserve > reserve)
        return;
    d->by_percent = true;
    d->floor = least(d->floor, reserve / 4);
    d->reserve = reserve;
    d->relief = d->size * RELIEF_PCT / 100;
}

struct disk disk_measure(const struct settings *s)
{
    struct statvfs fs;
    bool named = *s->data_dir != '\0' && statvfs(s->data_dir, &fs) == 0;
    struct disk d = {.measured = named, .unreadable = *s->data_dir != '\0' && !named};
    if (!named && settings_is_private_cluster(s->database_url, s->run_dir)) {
        d.measured = cluster_stat(s, &fs);
        d.unreadable |= !d.measured;
    }
    /* Some network file systems report no size. */
    d.measured = d.measured && fs.f_blocks > 0;
    if (!d.measured)
        return d;
    d.free = (uint64_t)fs.f_bavail * fs.f_frsize;
    d.size = (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize + d.free;
    d.reserve = reserve_in_bytes(s, d.size);
    d.relief = d.reserve / 8;
    d.floor = d.reserve / 4;
    if (named)
        disk_apply_percent(&d, s);
    return d;
}
