/* How far the worker's shutdown has got. Any thread may ask, wait or advance it. */
#ifndef CTL_WORK_STOP_H
#define CTL_WORK_STOP_H

#include "base/err.h"

#include <stdint.h>

enum stop_stage {
    STOP_NONE,
    STOP_DRAIN, /* no job starts, and those that run may finish */
    STOP_ABORT, /* running jobs are ended and given back */
};

/* From now on, each SIGTERM, SIGINT, SIGHUP or SIGQUIT advances the stage, and orphans are reaped.
 * Call it before any other thread starts, because they must inherit the blocked signals. */
[[nodiscard]] bool stop_watch_signals(void);

/* Begins to drain. The first such call decides the exit code. */
void stop_with_failure(int exit_code);

bool stop_reached(enum stop_stage stage);

/* False if the stage is reached before the time has passed. */
bool stop_sleep(enum stop_stage stage, int64_t ms);

int stop_exit_code(void);

#endif
