/* Follows the parents in /proc. An orphan has become the worker's child, and its environment tells
 * which command it came from. Without /proc, only the process group is reached. */
#include "ctl/work/descendants.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { FIELD_PARENT = 4, FIELD_GROUP = 5, FIELD_START = 22 }; /* of /proc/PID/stat */
enum { KILL_ROUNDS_MAX = 10 };

struct process {
    pid_t pid, parent, group;
    long long start; /* tells it from a later process with the same id */
};

static FILE *process_open(pid_t pid, const char *name)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    return fopen(path, "re");
}

static bool process_read(pid_t pid, struct process *out)
{
    char text[1024];
    long long fields[FIELD_START + 1] = {0};
    FILE *file = process_open(pid, "stat");
    if (file == NULL)
        return false;
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    char *at = strrchr(text, ')'); /* the name before it may hold anything */
    if (at == NULL || strlen(at) < strlen(") S"))
        return false;
    at += strlen(") S");
    for (int i = FIELD_PARENT; i <= FIELD_START; i++)
        fields[i] = strtoll(at, &at, 10);
    *out = (struct process){pid, (pid_t)fields[FIELD_PARENT], (pid_t)fields[FIELD_GROUP],
                            fields[FIELD_START]};
    return true;
}

static bool process_has_variable(pid_t pid, const char *wanted)
{
    FILE *file = process_open(pid, "environ");
    if (file == NULL)
        return false;
    char *variable = NULL;
    size_t size = 0;
    bool found = false;
    while (!found && getdelim(&variable, &size, '\0', file) > 0)
        found = strcmp(variable, wanted) == 0;
    free(variable);
    (void)fclose(file);
    return found;
}

/* Lists nothing if /proc belongs to another PID namespace, whose ids mean other processes. */
static void process_list(struct buf *list)
{
    char self[32] = "";
    if (readlink("/proc/self", self, sizeof self - 1) < 0 || strtol(self, NULL, 10) != getpid())
        return;
    DIR *folder = opendir("/proc");
    if (folder == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        struct process process;
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0 && process_read(pid, &process))
            buf_put(list, &process, sizeof process);
    }
    closedir(folder);
}

static bool descendants_know(const struct descendants *descendants, const struct process *process)
{
    const struct process *known = (const struct process *)(const void *)descendants->known.p;
    for (size_t i = 0; i < descendants->known.n / sizeof *known; i++)
        if (known[i].pid == process->pid && known[i].start == process->start)
            return true;
    return false;
}

static void process_swap(struct process *a, struct process *b)
{
    struct process first = *a;
    *a = *b;
    *b = first;
}

/* Moves the descendants to the front, and returns their number. */
static size_t descendants_select(const struct descendants *descendants, struct process *all,
                                 size_t count)
{
    size_t found = 0;
    pid_t worker = getpid();
    for (size_t i = 0; i < count; i++)
        if (all[i].pid == descendants->command || all[i].group == descendants->command ||
            descendants_know(descendants, &all[i]) ||
            (all[i].parent == worker && process_has_variable(all[i].pid, descendants->mark)))
            process_swap(&all[found++], &all[i]);
    for (size_t parent = 0; parent < found; parent++)
        for (size_t i = found; i < count; i++)
            if (all[i].parent == all[parent].pid)
                process_swap(&all[found++], &all[i]);
    return found;
}

/* Returns whether it met a new process. */
static bool descendants_signal(struct descendants *descendants, int number)
{
    struct buf list = {0};
    buf_reserve(&list, sizeof(struct process));
    process_list(&list);
    struct process *all = (struct process *)(void *)list.p;
    size_t count = descendants_select(descendants, all, list.n / sizeof *all),
           before = descendants->known.n;
    kill(-descendants->command, number);
    for (size_t i = 0; i < count; i++) {
        if (all[i].group != descendants->command)
            kill(all[i].pid, number);
        if (!descendants_know(descendants, &all[i]))
            buf_put(&descendants->known, &all[i], sizeof *all);
    }
    buf_free(&list);
    return descendants->known.n > before;
}

void descendants_terminate(struct descendants *descendants)
{
    descendants_signal(descendants, SIGTERM);
}

/* A process may start another between the listing and the signal. */
void descendants_kill(struct descendants *descendants)
{
    descendants_signal(descendants, SIGKILL);
    for (int round = 1; round < KILL_ROUNDS_MAX && descendants_signal(descendants, SIGKILL);
         round++)
        continue;
    kill(descendants->command, SIGKILL); /* it may have joined another group */
    buf_free(&descendants->known);
}
