/* Lets a command use QUEEN_URL and QUEEN_TOKEN, the variables of the job libraries. A command that
 * names no broker means this host's, so they can name another one only if the host has none. */
#ifndef CTL_REMOTE_FALLBACK_H
#define CTL_REMOTE_FALLBACK_H

#include "ctl/remote/options.h"

/* Call it before client_open(). It sets QUEENCTL_URL and QUEENCTL_TOKEN, or neither. */
void fallback_apply(const struct options *options);

#endif
