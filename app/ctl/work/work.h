/* queenctl work: consumes a queue, and gives each job to a URL or a command. */
#ifndef CTL_WORK_WORK_H
#define CTL_WORK_WORK_H

#include "base/settings.h"

/* Runs until a signal stops it or the broker refuses it. It does not read `settings`. */
int work_command(const struct settings *settings, int argc, char **argv);

#endif
