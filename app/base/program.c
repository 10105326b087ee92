/* Options, location and readiness of a program. */
#include "base/program.h"

#include "base/signals.h"
#include "base/version.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

/* Any other directory is taken to be the operator's choice. */
static bool home_is_foreign(const char *home)
{
    struct stat directory;
    if (access(home, X_OK) != 0)
        return errno == EACCES;
    if (stat(home, &directory) != 0 || directory.st_uid == geteuid())
        return false;
    const struct passwd *owner = getpwuid(directory.st_uid);
    return owner != NULL && strcmp(owner->pw_dir, home) == 0;
}

void program_use_own_home(void)
{
    const char *home = getenv("HOME");
    /* The scripts give root the home of the instance's user on purpose. */
    if (home == NULL || geteuid() == 0 || !home_is_foreign(home))
        return;
    const struct passwd *self = getpwuid(geteuid());
    (void)setenv("HOME", self != NULL ? self->pw_dir : "/nonexistent", 1);
}

void program_start(int argc, char **argv, const char *name, const char *purpose)
{
    signals_ignore_routine();
    program_use_own_home();
    if (argc < 2)
        return;
    if (strcmp(argv[1], "--version") == 0) {
        (void)printf("%s " QUEEN_VERSION "\n", name);
        exit(EXIT_SUCCESS);
    }
    bool asked = strcmp(argv[1], "--help") == 0;
    (void)fprintf(asked ? stdout : stderr,
                  "usage: %s [--help | --version]\n\n%s\n"
                  "Settings come from the environment and from the file that QUEEN_CONFIG names.\n"
                  "`queenctl config` lists them.\n",
                  name, purpose);
    exit(asked ? EXIT_SUCCESS : 2);
}

void program_sibling(const char *file, char out[PATH_MAX])
{
    char self[PATH_MAX] = {0};
    bool known = readlink("/proc/self/exe", self, sizeof self - 1) > 0;
    (void)snprintf(out, PATH_MAX, "%s/%s", known ? dirname(self) : "/proc/self", file);
}

void program_ready(void)
{
    (void)sd_notifyf(0, PROGRAM_READY_PREFIX "%d", (int)getpid());
}
