/* Options, location and readiness of a program. */
#include "base/program.h"

#include "base/version.h"

#include <libgen.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

void program_options(int argc, char **argv, const char *name, const char *purpose)
{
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
