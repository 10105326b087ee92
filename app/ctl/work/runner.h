/* The handler that runs a command for each job. */
#ifndef CTL_WORK_RUNNER_H
#define CTL_WORK_RUNNER_H

#include "ctl/remote/options.h"
#include "ctl/work/codes.h"
#include "ctl/work/handler.h"
#include "ctl/work/secrets.h"

struct runner {
    struct handler handler;
    char *const *argv;
    int stdout_fd;        /* where the command's standard output is copied to */
    struct buf inherited; /* a `char *` for each variable */
    struct arena arena;   /* holds those that the worker adds */
    bool parallel;        /* several commands may run at once */
    struct codes codes;
    struct secrets secrets; /* of the broker's URL, which a command may print */
};

/* `runner` starts zeroed. Commands get the environment as it is now, so call this before a client
 * adds the broker's settings file, with its passwords. */
void runner_open(struct runner *runner, char *const *argv, int stdout_fd);

/* Call it after runner_open(). False, with the reason printed, for wrong usage. */
[[nodiscard]] bool runner_configure(struct runner *runner, const struct options *options);

void runner_close(struct runner *runner);

#endif
