/* Starts a program in a process group of its own, without a shell. */
#ifndef CTL_WORK_SPAWN_H
#define CTL_WORK_SPAWN_H

#include "base/err.h"
#include "base/slice.h"

#include <sys/types.h>

enum { SPAWN_STDOUT, SPAWN_STDERR, SPAWN_OUTPUTS };

struct spawned {
    pid_t pid;                 /* also that of its group */
    int output[SPAWN_OUTPUTS]; /* pipes, for the caller to read and close */
};

/* `input` becomes its standard input. Returns 0, or the errno that kept it from starting.
 * The program is killed when the calling thread ends, so that thread must wait for it. */
MUST_CHECK int spawn_start(char *const *argv, char *const *environment, struct slice input,
                           struct spawned *out);

/* 0 if the name leads to an executable file, by itself or on the PATH; otherwise an errno. */
MUST_CHECK int spawn_find(const char *name);

#endif
