/* Compares the executables of running processes with the installed files. */
#include "shm/upgrade.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DELETED " (deleted)" /* what /proc appends to the path of a file that was replaced */

const char *const upgrade_programs[UPGRADE_PROGRAMS] = {"queen-worker", "queen-flusher",
                                                        "queen-keeper"};

/* By content, because installing the same version again also replaces the files. */
static bool files_are_equal(int a, int b)
{
    struct stat x, y;
    if (fstat(a, &x) != 0 || fstat(b, &y) != 0 || x.st_size != y.st_size)
        return false;
    if (x.st_dev == y.st_dev && x.st_ino == y.st_ino)
        return true;
    char left[16384], right[sizeof left];
    ssize_t n;
    while ((n = read(a, left, sizeof left)) > 0)
        if (read(b, right, (size_t)n) != n || memcmp(left, right, (size_t)n) != 0)
            return false;
    return n == 0;
}

/* UPGRADE_PROGRAMS if the path is of no such program. Cuts DELETED off it. */
static size_t program_of(char *path)
{
    size_t n = strlen(path), program = 0;
    if (n > strlen(DELETED) && strcmp(path + n - strlen(DELETED), DELETED) == 0)
        path[n - strlen(DELETED)] = '\0';
    while (program < UPGRADE_PROGRAMS && strcmp(basename(path), upgrade_programs[program]) != 0)
        program++;
    return program;
}

/* Opens a path from /proc as the process would. It may have other mounts or another root, as in a
 * container. /proc then begins each of its paths with that root's, which we may be unable to reach.
 */
static int open_as(pid_t pid, const char *path)
{
    char link[32], root[PATH_MAX] = {0}, inside[sizeof link + PATH_MAX];
    (void)snprintf(link, sizeof link, "/proc/%d/root", (int)pid);
    ssize_t n = readlink(link, root, sizeof root - 1);
    if (n > 1 && strncmp(path, root, (size_t)n) == 0 && path[n] == '/')
        path += n;
    (void)snprintf(inside, sizeof inside, "%s%s", link, path);
    return open(inside, O_RDONLY | O_CLOEXEC);
}

void upgrade_note(struct upgrade *upgrade, pid_t pid)
{
    char link[32], path[PATH_MAX] = {0};
    (void)snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
    size_t program =
        readlink(link, path, sizeof path - 1) > 0 ? program_of(path) : UPGRADE_PROGRAMS;
    if (program == UPGRADE_PROGRAMS || upgrade->installed[program])
        return;
    /* In this order, so that a process that ends in between is ignored. */
    int installed = open_as(pid, path);
    int running = open(link, O_RDONLY | O_CLOEXEC);
    if (running >= 0) {
        if (installed >= 0 && files_are_equal(running, installed))
            upgrade->installed[program] = true;
        else
            upgrade->replaced[program] = true;
        (void)close(running);
    }
    if (installed >= 0)
        (void)close(installed);
}

bool upgrade_lacks(const struct upgrade *upgrade, size_t program)
{
    return upgrade->replaced[program] && !upgrade->installed[program];
}

bool upgrade_is_unfinished(const struct upgrade *upgrade)
{
    for (size_t i = 0; i < UPGRADE_PROGRAMS; i++)
        if (upgrade_lacks(upgrade, i))
            return true;
    return false;
}
