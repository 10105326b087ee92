/* Changes the options of a queue. */
#ifndef CTL_REMOTE_CONFIGURE_H
#define CTL_REMOTE_CONFIGURE_H

#include "ctl/remote/client.h"

/* Sends `wanted`, a JSON object of options, with --override if it was given. Fails unless the queue
 * then has these values: the broker answers 200 for a protected queue and for unknown options. */
MUST_CHECK bool configure_apply(struct client *client, const struct options *options,
                                struct slice wanted);

#endif
