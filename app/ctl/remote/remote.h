/* The queenctl commands that talk to a broker over HTTP. */
#ifndef CTL_REMOTE_REMOTE_H
#define CTL_REMOTE_REMOTE_H

#include "base/settings.h"

/* Runs the command that argv[0] names. It needs no local instance and does not read `settings`. */
int remote_command(const struct settings *settings, int argc, char **argv);

#endif
