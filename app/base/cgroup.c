/* Finds this process's control groups through /proc, and reads their limits. */
#include "base/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads the limit of one group's directory. */
typedef int64_t limit_reader(const char *directory);

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Word 0 or 1 of a file, if that is a positive number. "max" and -1 mean no limit, and give 0. */
static int64_t file_number(const char *directory, const char *name, int word)
{
    char path[PATH_MAX], text[64];
    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path)
        return 0;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 0;
    bool has_line = fgets(text, sizeof text, file) != NULL;
    (void)fclose(file);
    int64_t n = has_line ? strtoll(word == 0 ? text : text + strcspn(text, " "), NULL, 10) : 0;
    return n > 0 ? n : 0;
}

static int64_t quota_cores(int64_t quota, int64_t period)
{
    return quota > 0 && period > 0 ? (quota - 1) / period + 1 : INT64_MAX;
}

static int64_t cores_read(const char *directory)
{
    return least(
        quota_cores(file_number(directory, "cpu.max", 0), file_number(directory, "cpu.max", 1)),
        quota_cores(file_number(directory, "cpu.cfs_quota_us", 0),
                    file_number(directory, "cpu.cfs_period_us", 0)));
}

static int64_t memory_read(const char *directory)
{
    int64_t bytes = file_number(directory, "memory.max", 0);
    if (bytes == 0)
        bytes = file_number(directory, "memory.limit_in_bytes", 0);
    /* Version 1 writes "no limit" as the largest multiple of the page size. */
    return bytes > 0 && bytes < INT64_MAX / 2 ? bytes : INT64_MAX;
}

static bool list_has(const char *list, const char *word)
{
    size_t n = strlen(word);
    for (const char *at = list; (at = strstr(at, word)) != NULL; at += n)
        if ((at == list || at[-1] == ',') && (at[n] == ',' || at[n] == '\0'))
            return true;
    return false;
}

/* Decodes the octal escapes of a path in mountinfo, in place. */
static void path_unescape(char *path)
{
    for (char *at = path; (at = strchr(at, '\\')) != NULL && strspn(at + 1, "01234567") >= 3;) {
        *at = (char)((at[1] - '0') * 64 + (at[2] - '0') * 8 + (at[3] - '0'));
        memmove(at + 1, at + 4, strlen(at + 4) + 1);
        at++;
    }
}

/* The least limit from the group up to the mount point, which shows the group `root`. */
static int64_t mount_limit(const char *point, const char *root, const char *group,
                           limit_reader *reader)
{
    char directory[PATH_MAX];
    size_t n = strcmp(root, "/") == 0 ? 0 : strlen(root);
    if (strncmp(group, root, n) != 0 || (group[n] != '/' && group[n] != '\0') ||
        strncmp(group + n, "/../", strlen("/../")) == 0 ||
        snprintf(directory, sizeof directory, "%s%s", point, group + n) >= (int)sizeof directory)
        return INT64_MAX;
    int64_t limit = reader(directory);
    for (char *slash; (slash = strrchr(directory + strlen(point), '/')) != NULL;) {
        *slash = '\0';
        limit = least(limit, reader(directory));
    }
    return limit;
}

/* controller is NULL for the single hierarchy of version 2. */
static int64_t group_limit(const char *group, const char *controller, limit_reader *reader)
{
    int64_t limit = INT64_MAX;
    char *line = NULL, root[PATH_MAX], point[PATH_MAX], type[16], options[256];
    size_t size = 0;
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    if (mounts == NULL)
        return limit;
    while (getline(&line, &size, mounts) > 0) {
        const char *tail = strstr(line, " - ");
        if (tail == NULL || sscanf(tail, " - %15s %*s %255s", type, options) != 2 ||
            strcmp(type, controller != NULL ? "cgroup" : "cgroup2") != 0 ||
            (controller != NULL && !list_has(options, controller)) ||
            sscanf(line, "%*s %*s %*s %4095s %4095s", root, point) != 2)
            continue;
        path_unescape(root);
        path_unescape(point);
        limit = least(limit, mount_limit(point, root, group, reader));
    }
    free(line);
    (void)fclose(mounts);
    return limit;
}

static int64_t process_limit(const char *controller, limit_reader *reader)
{
    int64_t limit = INT64_MAX;
    char line[PATH_MAX];
    FILE *groups = fopen("/proc/self/cgroup", "re");
    if (groups == NULL)
        return limit;
    while (fgets(line, sizeof line, groups) != NULL) {
        char *rest = line; /* number:controllers:group */
        (void)strsep(&rest, ":");
        const char *controllers = strsep(&rest, ":"), *group = strsep(&rest, "\n");
        if (group != NULL && *controllers == '\0')
            limit = least(limit, group_limit(group, NULL, reader));
        else if (group != NULL && list_has(controllers, controller))
            limit = least(limit, group_limit(group, controller, reader));
    }
    (void)fclose(groups);
    return limit;
}

int64_t cgroup_cores(void)
{
    return process_limit("cpu", cores_read);
}

int64_t cgroup_memory_bytes(void)
{
    return process_limit("memory", memory_read);
}
