/* Reads and changes the options of a queue. */
#ifndef CTL_REMOTE_QUEUE_OPTIONS_H
#define CTL_REMOTE_QUEUE_OPTIONS_H

#include "ctl/remote/client.h"

/* An option's value in an answer that describes a queue, or JSON_ABSENT. */
struct json_value queue_options_get(struct json_value queue, const char *name);

/* The sources and conditions of a reading queue, which the broker stores in a form of its own. */
bool queue_options_is_rewritten(const char *name);

/* A dry run of queue_options_set(). It also fails unless the queue, or the group of --group, would
 * get exactly these values, because the broker adjusts or ignores some. */
[[nodiscard]] bool queue_options_try(struct client *client, const struct options *options,
                                     struct slice wanted);

/* Sends `wanted`, a JSON object of options, with --override if it was given. Fails for a protected
 * queue that the broker has left alone. */
[[nodiscard]] bool queue_options_set(struct client *client, const struct options *options,
                                     struct slice wanted);

#endif
