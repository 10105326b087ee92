/* Signals a command and all that it started, also in other process groups and sessions. */
#ifndef CTL_WORK_DESCENDANTS_H
#define CTL_WORK_DESCENDANTS_H

#include "base/buf.h"

#include <sys/types.h>

struct descendants {
    pid_t command;    /* not yet waited for, so that its id is not reused */
    const char *mark; /* "NAME=value", in the environment of this command alone */
    struct buf known; /* starts empty */
};

/* Sends SIGTERM. */
void descendants_terminate(struct descendants *descendants);

/* Sends SIGKILL, and frees `known`. */
void descendants_kill(struct descendants *descendants);

#endif
