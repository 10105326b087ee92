/* The part of queenctl why that describes one group in one partition. */
#ifndef CTL_REMOTE_WHY_CURSOR_H
#define CTL_REMOTE_WHY_CURSOR_H

#include "ctl/remote/answer.h"
#include "ctl/remote/options.h"

/* `cursor` is an element of the `partitions` of the answer `why`. */
void why_cursor_print(struct arena *arena, const struct options *options, struct json_value why,
                      struct json_value cursor);

/* The message that a nack has named, or else the head. */
struct json_value why_cursor_culprit(struct json_value cursor);

/* Why that may not be the message that fails, or NULL. */
const char *why_cursor_doubt(struct arena *arena, struct json_value cursor);

#endif
