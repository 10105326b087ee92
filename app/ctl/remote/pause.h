/* What a resume leaves paused. */
#ifndef CTL_REMOTE_PAUSE_H
#define CTL_REMOTE_PAUSE_H

#include "ctl/remote/client.h"

/* Names on stderr what still holds back the queue, or the group of `options`. */
void pause_report_remaining(struct client *client, const struct options *options);

#endif
