/* Finds the instance's processes in /proc, and describes what they lack of an upgrade. */
#include "ctl/upgrade_check.h"

#include "base/buf.h"
#include "base/settings_file.h"
#include "base/version.h"
#include "shm/shm.h"
#include "shm/upgrade.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool process_maps(pid_t pid, const char *segment)
{
    char path[32], line[512];
    (void)snprintf(path, sizeof path, "/proc/%d/maps", (int)pid);
    FILE *maps = fopen(path, "re");
    if (maps == NULL)
        return false;
    bool found = false;
    while (!found && fgets(line, sizeof line, maps) != NULL)
        found = strstr(line, segment) != NULL;
    (void)fclose(maps);
    return found;
}

/* Notes the processes that use the segment in `upgrade`. False if there is none. */
static bool upgrade_of_segment(const char *segment, struct upgrade *upgrade)
{
    bool found = false;
    DIR *processes = opendir("/proc");
    if (processes == NULL)
        return false;
    for (const struct dirent *entry; (entry = readdir(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0 && process_maps(pid, segment)) {
            upgrade_note(upgrade, pid);
            found = true;
        }
    }
    (void)closedir(processes);
    return found;
}

bool upgrade_instance_runs(const struct settings *settings)
{
    char segment[SHM_NAME_SIZE];
    struct upgrade upgrade = {};
    struct err err;
    return shm_name(settings, segment, &err) && upgrade_of_segment(segment, &upgrade);
}

static const char *upgrade_advice(const char *segment)
{
    if (settings_file_installed())
        return upgrade_needs_restart(segment) ? "queen upgrade, which must restart Queen"
                                              : "queen upgrade, which finishes it or says why not";
    return upgrade_needs_restart(segment)
               ? "make down and make up, because this upgrade needs a restart"
               : "make reload, which finishes it or says why not";
}

bool upgrade_check(const struct settings *settings, struct err *err)
{
    char segment[SHM_NAME_SIZE];
    struct upgrade upgrade = {};
    if (!shm_name(settings, segment, err) || !upgrade_of_segment(segment, &upgrade))
        return true; /* nothing runs */
    struct buf names = {0};
    for (size_t i = 0; i < UPGRADE_PROGRAMS; i++)
        if (upgrade_lacks(&upgrade, i))
            buf_printf(&names, "%s%s", names.n > 0 ? ", " : "", upgrade_programs[i]);
    bool finished =
        names.n == 0 || err_set(err,
                                "NOT finished. Version " QUEEN_VERSION " is installed, but another "
                                "build of %.*s is running. Run %s.",
                                (int)names.n, names.p, upgrade_advice(segment));
    buf_free(&names);
    return finished;
}
