/* The checks of this host: upgrade, processes, file limits, the socket, disk space, the port. */
#include "ctl/doctor_host.h"

#include "base/exposure.h"
#include "base/run_file.h"
#include "base/settings_file.h"
#include "ctl/ctl.h"
#include "ctl/notices.h"
#include "ctl/security.h"
#include "ctl/upgrade_check.h"
#include "shm/liveness.h"
#include "shm/space.h"

#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static void service_check(struct findings *f, enum liveness state, const char *program,
                          const char *consequence)
{
    if (state == LIVENESS_RUNNING)
        finding(f, SEVERITY_OK, "%s is running", program);
    else
        finding(f, SEVERITY_ERROR, "%s is %s, so %s. Read its log and restart it.", program,
                liveness_name(state), consequence);
}

static void lanes_check(struct findings *f, struct shm *shm)
{
    struct slot_shortage shortage = slot_shortage(shm);
    f->check = "lanes";
    if (shortage.at_limit > 0)
        finding(f, SEVERITY_ERROR,
                "%" PRIu64
                " without a connection, because PostgreSQL has none left. " MORE_CONNECTIONS,
                shortage.at_limit);
    if (shortage.failing > 0)
        finding(f, SEVERITY_ERROR,
                "%" PRIu64 " without a connection. Search the logs for \"cannot connect\".",
                shortage.failing);
    if (shortage.at_limit + shortage.failing == 0)
        finding(f, SEVERITY_OK, "none lacks a database connection");
}

static void notices_check(struct findings *f, const struct settings *s, struct shm *shm)
{
    struct notice notices[NOTICES_MOST];
    size_t count = notices_find(s, shm, notices);
    for (size_t i = 0; i < count; i++) {
        f->check = notices[i].topic;
        finding(f, notices[i].is_past ? SEVERITY_OK : SEVERITY_WARNING, "%s", notices[i].text);
    }
}

/* Returns the number of running workers, and one of them in `worker`. */
static int processes_check(struct findings *f, const struct settings *s, pid_t *worker)
{
    struct err err;
    struct slot_info slot;
    int workers = 0;
    f->check = "processes";
    struct shm *shm = ctl_find_segment(s, &err);
    if (shm == NULL) {
        finding(f, SEVERITY_ERROR,
                "%s. Start the instance, or run queenctl as its user and with its settings.",
                err.text);
        return 0;
    }
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++) {
        enum liveness state = slot.kind == SLOT_WORKER ? liveness_of_slot(&slot) : LIVENESS_STOPPED;
        if (state == LIVENESS_STALLED)
            finding(f, SEVERITY_ERROR,
                    "worker %" PRId32 " is stalled. Kill it so that it is replaced.", slot.pid);
        if (state == LIVENESS_RUNNING) {
            *worker = slot.pid;
            workers++;
        }
    }
    if (workers > 0)
        finding(f, SEVERITY_OK, "%d %s running", workers,
                workers == 1 ? "worker is" : "workers are");
    else
        finding(f, SEVERITY_ERROR, "no worker is running. Read the workers' log and start them.");
    if (s->ack_fusion)
        service_check(f, liveness_of(shm, SLOT_FLUSHER), "queen-flusher", "acks are slower");
    service_check(f, liveness_of(shm, SLOT_KEEPER), "queen-keeper",
                  "timers, retention and the spool wait");
    lanes_check(f, shm);
    notices_check(f, s, shm);
    shm_detach(shm);
    return workers;
}

/* Without a running worker (pid 0), the limit that one would inherit from here is checked. */
static void file_limit_check(struct findings *f, const struct settings *s, pid_t worker)
{
    struct rlimit limit;
    uint64_t needed = (uint64_t)s->max_connections + RESERVED_DESCRIPTORS;
    const char *option =
        settings_in_container() ? "the container's --ulimit nofile" : "LimitNOFILE or ulimit -Hn";
    f->check = "file limit";
    if (prlimit(worker, RLIMIT_NOFILE, NULL, &limit) != 0)
        finding(f, SEVERITY_WARNING,
                "cannot be read: %s. Run queenctl as the workers' user and group.",
                strerror(errno));
    else if (limit.rlim_max < needed)
        finding(f, SEVERITY_WARNING,
                "a worker may open %" PRIu64 " files. Raise %s to %" PRIu64
                ", or lower QUEEN_MAX_CONNECTIONS.",
                (uint64_t)limit.rlim_max, option, needed);
    else
        finding(f, SEVERITY_OK, "a worker may open %" PRIu64 " files", (uint64_t)limit.rlim_max);
}

/* The directory above `path` that the group cannot enter, or NULL. Overwrites `path`. */
static const char *directory_closed_to(gid_t group, char *path)
{
    struct stat st;
    for (char *dir = dirname(path); strlen(dir) > 1; dir = dirname(dir))
        if (stat(dir, &st) == 0 && (st.st_mode & (st.st_gid == group ? S_IXGRP : S_IXOTH)) == 0)
            return dir;
    return NULL;
}

static void socket_check(struct findings *f, const struct settings *s)
{
    char path[PATH_MAX], scratch[PATH_MAX];
    struct stat st;
    f->check = "socket";
    if (run_file_read(s, RUN_FILE_LISTENING, path, sizeof path) && *path != '/') {
        finding(f, SEVERITY_OK, "TCP at %s, which only nginx should be able to reach", path);
        return;
    }
    if (*s->socket != '\0')
        (void)snprintf(path, sizeof path, "%s", s->socket);
    else
        (void)snprintf(path, sizeof path, "%s/worker.sock", s->run_dir);
    if (stat(path, &st) != 0 || !S_ISSOCK(st.st_mode)) {
        finding(f, SEVERITY_ERROR,
                "there is none at %s. Start the workers, or set QUEEN_SOCKET to their socket.",
                path);
        return;
    }
    const struct group *entry = getgrgid(st.st_gid);
    const char *group = entry != NULL ? entry->gr_name : "(unnamed)";
    bool wants_group = *s->socket_group != '\0';
    bool shared = wants_group || !s->nginx;
    const char *closed = directory_closed_to(st.st_gid, memcpy(scratch, path, sizeof path));
    if ((st.st_mode & S_IWOTH) != 0)
        finding(f, SEVERITY_WARNING,
                "%s is open to every local user. Give it mode 0660 (spawn-fcgi -M 0660).", path);
    else if (wants_group && strcmp(group, s->socket_group) != 0)
        finding(f, SEVERITY_ERROR,
                "%s has group %s, but QUEEN_SOCKET_GROUP is %s. Change its group.", path, group,
                s->socket_group);
    else if (shared && (st.st_mode & S_IWGRP) == 0)
        finding(f, SEVERITY_WARNING, "group %s cannot connect to %s. Give it mode 0660.", group,
                path);
    else if (shared && closed != NULL)
        finding(f, SEVERITY_WARNING,
                "group %s cannot enter %s. Set QUEEN_SOCKET to a path that nginx can reach.", group,
                closed);
    else
        finding(f, SEVERITY_OK, "%s has mode %04o and group %s", path, st.st_mode & ALLPERMS,
                group);
}

static void disk_check(struct findings *f, const struct settings *s, const char *dir)
{
    struct statvfs fs;
    f->check = "disk space";
    if (statvfs(dir, &fs) != 0) {
        finding(f, SEVERITY_WARNING, "%s: %s. Check the path and its permissions.", dir,
                strerror(errno));
        return;
    }
    uint64_t used = fs.f_blocks - fs.f_bfree, all = used + fs.f_bavail;
    int percent = all > 0 ? (int)(100 * used / all) : 0;
    bool full = percent >= s->disk_high_pct;
    finding(f, full ? SEVERITY_WARNING : SEVERITY_OK,
            "%s is %d%% full, with %" PRIu64 " MiB free%s", dir, percent,
            ((uint64_t)fs.f_bavail * fs.f_frsize) >> 20,
            full ? ". Free or add space to stay below QUEEN_DISK_HIGH_PCT." : "");
}

static void reserve_check(struct findings *f, const struct space *space)
{
    const struct disk *d = &space->disk;
    enum severity refusing = d->by_percent ? SEVERITY_WARNING : SEVERITY_ERROR;
    bool near = !d->by_percent && space_is_short(space, d->reserve);
    finding(f,
            space->full ? refusing
            : near      ? SEVERITY_WARNING
                        : SEVERITY_OK,
            "pushes are %s: %" PRIu64 " MiB are free, and the reserve is %" PRIu64 " MiB%s",
            space->full ? "refused" : "taken", d->free / DISK_MIB, d->reserve / DISK_MIB,
            space->full || near ? ". Delete or clear queues, turn on retention, or add space."
                                : "");
}

static void storage_check(struct findings *f, const struct settings *s)
{
    struct err err;
    struct shm *shm = ctl_find_segment(s, &err);
    if (shm == NULL)
        return;
    struct space space = space_read(shm, s);
    shm_detach(shm);
    f->check = "storage";
    if (space.database_full)
        finding(f, SEVERITY_ERROR, "PostgreSQL reports a full disk. Free or add space there.");
    if (space.disk.unreadable)
        finding(f, space.full ? SEVERITY_ERROR : SEVERITY_WARNING,
                "QUEEN_DATA_DIR or the private cluster cannot be read. Check its permissions.");
    if (space.disk.measured)
        reserve_check(f, &space);
    else if (!space.disk.unreadable)
        finding(f, SEVERITY_OK, "the database's disk is not watched from this host");
}

static void authentication_check(struct findings *f, const struct settings *s)
{
    struct err err;
    f->check = "authentication";
    if (!security_check_addresses(s, &err) || (s->jwt_enabled && !security_check_jwks(s, &err)))
        finding(f, SEVERITY_ERROR, "%s", err.text);
    else if (s->jwt_enabled)
        finding(f, SEVERITY_OK, "requests need a token");
    else if (exposure_is_chosen(s))
        finding(f, SEVERITY_OK, "off, because JWT_ENABLED is false");
    else if (s->nginx)
        finding(f, SEVERITY_OK, "off, and port %s is on loopback only", s->port);
    else
        finding(f, SEVERITY_WARNING,
                "off. Set JWT_SECRET, or JWT_ENABLED=false if your nginx restricts access.");
}

static void address_check(struct findings *f, const struct settings *s)
{
    const char *warning = security_bind_warning(s);
    f->check = "address";
    if (warning != NULL)
        finding(f, SEVERITY_WARNING, "%s.", warning);
}

static void programs_check(struct findings *f, const struct settings *s)
{
    struct err err;
    f->check = "upgrade";
    if (upgrade_check(s, &err))
        finding(f, SEVERITY_OK, "none is pending");
    else
        finding(f, SEVERITY_ERROR, "%s", err.text);
}

static void spool_check(struct findings *f, const struct settings *s)
{
    f->check = "spool";
    if (!s->spool)
        finding(f, SEVERITY_OK, "off, so pushes get 503 during an outage or push maintenance");
}

int doctor_host(struct findings *f, const struct settings *s)
{
    pid_t worker = 0;
    programs_check(f, s);
    int workers = processes_check(f, s, &worker);
    file_limit_check(f, s, worker);
    socket_check(f, s);
    const char *const dirs[] = {s->run_dir, s->spool_dir, s->data_dir, "/dev/shm"};
    for (size_t i = 0; i < sizeof dirs / sizeof *dirs; i++)
        if (*dirs[i] != '\0')
            disk_check(f, s, dirs[i]);
    storage_check(f, s);
    spool_check(f, s);
    address_check(f, s);
    authentication_check(f, s);
    return workers;
}
