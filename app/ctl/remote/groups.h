/* Looks up the consumer group that a command is about to change. */
#ifndef CTL_REMOTE_GROUPS_H
#define CTL_REMOTE_GROUPS_H

#include "ctl/remote/client.h"

/* Finds --group in the queue's listing, because a seek or a pause would accept a misspelled name.
 * `group` is JSON_ABSENT for an unknown one. An unknown queue is an error. */
[[nodiscard]] bool group_look_up(struct client *client, const struct options *options,
                                 struct json_value *group);

#endif
