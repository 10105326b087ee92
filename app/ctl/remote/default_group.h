/* The group of the consumers that name none. People read "default group". Scripts parse tables,
 * suggested commands and the broker's own words, so those keep the API's name in a pipe. */
#ifndef CTL_REMOTE_DEFAULT_GROUP_H
#define CTL_REMOTE_DEFAULT_GROUP_H

#include "base/arena.h"

#define DEFAULT_GROUP "__QUEUE_MODE__"

/* `name` may be NULL. */
bool default_group_is(const char *name);

/* For a sentence: `words` if the group is the default one, and otherwise its name. */
const char *default_group_as(const char *words, const char *name);

/* For a sentence: "default group" or "group NAME". */
const char *default_group_or_named(struct arena *arena, const char *name);

/* A name, a JSON list of names or a sentence from the broker, reworded if stdout is a terminal. */
const char *default_group_reword(struct arena *arena, const char *text);

#endif
