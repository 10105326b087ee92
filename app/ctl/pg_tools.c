/* Asks each pg_dump for its version, and orders the installations by how well they fit a server. */
#include "ctl/pg_tools.h"

#include "base/settings_file.h"
#include "base/slice.h"

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { VERSION_WAIT_MS = 30000 };

/* The 15 of "pg_dump (PostgreSQL) 15.4"; 0 if the program does not run. */
static int program_version(char *path)
{
    char text[128] = "", *argv[] = {path, "--version", NULL};
    int ends[2];
    pid_t pid;
    posix_spawn_file_actions_t actions;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return 0;
    (void)posix_spawn_file_actions_init(&actions);
    bool started = posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) == 0 &&
                   posix_spawn(&pid, path, &actions, NULL, argv, environ) == 0;
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(ends[1]);
    struct pollfd output = {.fd = ends[0], .events = POLLIN};
    bool answered = started && poll(&output, 1, VERSION_WAIT_MS) > 0 &&
                    read(ends[0], text, sizeof text - 1) > 0;
    (void)close(ends[0]);
    if (started) {
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, 0);
    }
    return answered ? (int)strtol(text + strcspn(text, "0123456789"), NULL, 10) : 0;
}

/* 0 if a tool is missing. Debian's pg_wrapper does not count: the version that it runs depends on
 * the environment. */
static int directory_version(struct slice directory)
{
    static const char *const names[] = {"psql", "pg_restore", "pg_dump"};
    char path[PATH_MAX], real[PATH_MAX];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (snprintf(path, sizeof path, "%.*s/%s", SLICE_ARGS(directory), names[i]) >= PATH_MAX ||
            access(path, X_OK) != 0)
            return 0;
    if (realpath(path, real) == NULL || strcmp(basename(real), "pg_wrapper") == 0)
        return 0;
    return program_version(path);
}

static bool fits_better(int version, int other, int server)
{
    return version >= server && other >= server ? version < other : version > other;
}

static void tools_add(struct pg_tools *tools, struct slice directory, int server, int least)
{
    int version = directory_version(directory);
    if (version < least || tools->count == PG_TOOLS_MAX)
        return;
    size_t at = tools->count++;
    for (; at > 0 && fits_better(version, tools->found[at - 1].version, server); at--)
        tools->found[at] = tools->found[at - 1];
    tools->found[at].version = version;
    (void)snprintf(tools->found[at].directory, PATH_MAX, "%.*s", SLICE_ARGS(directory));
}

/* `list` has the form of PATH. */
static void tools_add_list(struct pg_tools *tools, const char *list, int server, int least)
{
    while (list != NULL && *list != '\0') {
        size_t length = strcspn(list, ":\n");
        if (*list == '/')
            tools_add(tools, (struct slice){list, length}, server, least);
        list += length + (list[length] != '\0');
    }
}

/* Where deploy/private-postgres.sh has found the private cluster's programs. Another user's file
 * does not count: root must not run what Queen's user names. */
static void tools_add_remembered(struct pg_tools *tools, const char *run_dir, int server, int least)
{
    char path[PATH_MAX], list[2 * PATH_MAX] = "";
    struct stat status;
    (void)snprintf(path, sizeof path, "%s/postgres/programs", run_dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0)
        return;
    bool usable = geteuid() != 0 && fstat(fd, &status) == 0 && status.st_uid == geteuid() &&
                  read(fd, list, sizeof list - 1) > 0;
    (void)close(fd);
    if (usable)
        tools_add_list(tools, list, server, least);
}

bool pg_tools_find(const PGconn *pg, const char *run_dir, bool for_backup, struct pg_tools *tools,
                   struct err *err)
{
    int server = PQserverVersion(pg) / 10000, least = for_backup ? server : 1;
    glob_t debian = {0};
    tools->count = 0;
    if (glob("/usr/lib/postgresql/*/bin", 0, NULL, &debian) == 0)
        for (size_t i = 0; i < debian.gl_pathc; i++)
            tools_add(tools, slice_of(debian.gl_pathv[i]), server, least);
    globfree(&debian);
    tools_add_list(tools, getenv("PATH"), server, least);
    tools_add_remembered(tools, run_dir, server, least);
    if (tools->count > 0)
        return true;
    if (settings_in_container())
        return err_set(
            err,
            "this image has no pg_dump for PostgreSQL %d. Run pg_dump -Fc --schema=queen "
            "from the image postgres:%d instead.",
            server, server);
    return err_set(err,
                   "this host has no pg_dump, pg_restore and psql for PostgreSQL %d. Install "
                   "postgresql-client-%d, or put them on PATH where Queen's user can run them.",
                   server, server);
}
