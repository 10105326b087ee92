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

void upgrade_note(struct upgrade *upgrade, pid_t pid)
{
    char link[32], path[PATH_MAX] = {0};
    (void)snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
    size_t program =
        readlink(link, path, sizeof path - 1) > 0 ? program_of(path) : UPGRADE_PROGRAMS;
    if (program == UPGRADE_PROGRAMS || upgrade->installed[program])
        return;
    int running = open(link, O_RDONLY | O_CLOEXEC);
    if (running < 0)
        return;
    int installed = open(path, O_RDONLY | O_CLOEXEC);
    if (installed >= 0 && files_are_equal(running, installed))
        upgrade->installed[program] = true;
    else
        upgrade->replaced[program] = true;
    if (installed >= 0)
        (void)close(installed);
    (void)close(running);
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
