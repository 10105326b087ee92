/* What the commands that call the job routes share. */
#ifndef CTL_REMOTE_JOBS_H
#define CTL_REMOTE_JOBS_H

#include "ctl/remote/client.h"

/* Prints why the last request failed, and returns false. */
bool jobs_fail(struct client *client);

/* Writes a result or progress: the text itself if it is JSON that a request can hold, or else a
 * string. */
void jobs_write_value(struct buf *out, struct slice text);

#endif
