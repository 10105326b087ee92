/* Preloaded, it reports the cores and limits of another machine: MACHINE_CORES, MACHINE_OPEN_FILES
 * and MACHINE_SHM_MB, where 0 is unlimited. The limits that the kernel enforces stay the same.
 * Its control groups are those of the files cgroup and mountinfo in MACHINE_PROC. */
#include <dlfcn.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

static unsigned long machine_number(const char *name)
{
    const char *text = getenv(name);
    return text != NULL ? strtoul(text, NULL, 10) : 0;
}

int sched_getaffinity(pid_t, size_t cpusetsize, cpu_set_t *cpuset)
{
    CPU_ZERO_S(cpusetsize, cpuset);
    for (size_t core = 0; core < machine_number("MACHINE_CORES"); core++)
        CPU_SET_S(core, cpusetsize, cpuset);
    return 0;
}

FILE *fopen(const char *filename, const char *modes)
{
    FILE *(*next)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");
    const char *proc = getenv("MACHINE_PROC");
    char path[PATH_MAX];
    if (proc == NULL || (strcmp(filename, "/proc/self/cgroup") != 0 &&
                         strcmp(filename, "/proc/self/mountinfo") != 0))
        return next(filename, modes);
    (void)snprintf(path, sizeof path, "%s%s", proc, strrchr(filename, '/'));
    return next(path, modes);
}

int getrlimit(__rlimit_resource_t resource, struct rlimit *rlimits)
{
    if (resource != RLIMIT_NOFILE)
        return prlimit(0, resource, NULL, rlimits);
    rlim_t files = machine_number("MACHINE_OPEN_FILES");
    rlimits->rlim_cur = rlimits->rlim_max = files != 0 ? files : RLIM_INFINITY;
    return 0;
}

int fstatvfs(int, struct statvfs *buf)
{
    fsblkcnt_t blocks = machine_number("MACHINE_SHM_MB");
    *buf = (struct statvfs){.f_frsize = 1 << 20, .f_blocks = blocks, .f_bavail = blocks};
    return 0;
}
