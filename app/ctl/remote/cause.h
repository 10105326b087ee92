/* Selecting dead letters by a cause, as dlq reasons prints it. */
#ifndef CTL_REMOTE_CAUSE_H
#define CTL_REMOTE_CAUSE_H

#include "ctl/remote/client.h"

/* Scripts pass the rows of dlq reasons to --reason. A text that is a cause and no reason becomes
 * --cause if it has a placeholder. Without one it only gets a note, so that a purge by a real
 * reason never deletes more. */
[[nodiscard]] bool cause_from_reason(struct client *client, struct options *options);

#endif
