/* Starts a program in a process group of its own, without a shell. */
#ifndef CTL_WORK_SPAWN_H
#define CTL_WORK_SPAWN_H

#include "ctl/work/program.h"
#include "ctl/work/reaper.h"

enum { SPAWN_STDOUT, SPAWN_STDERR, SPAWN_OUTPUTS };

struct spawned {
    struct awaited child;      /* its pid is also that of its group */
    int output[SPAWN_OUTPUTS]; /* pipes, for the caller to read and close */
};

/* `input` becomes its standard input. Returns 0, or the errno that kept it from starting.
 * The program is killed when the calling thread ends, so that thread must wait for it. */
[[nodiscard]] int spawn_start(const struct program *program, char *const *argv,
                              char *const *environment, struct slice input, struct spawned *out);

/* Waits for its end, and returns the status as waitpid() gives it. */
int spawn_wait(struct spawned *process);

#endif
