/* Says what is wrong with a word of the command line. */
#ifndef CTL_REMOTE_USAGE_H
#define CTL_REMOTE_USAGE_H

#include "base/slice.h"

/* Prints that `owner` has no such `kind` of word, with the nearest of `words`, or else with all of
 * them if they are few. Spaces separate the words. Returns false. */
bool usage_unknown(const char *owner, const char *kind, struct slice typed, const char *words);

/* The same for the action in argv[1], which may also be missing. */
void usage_unknown_action(int argc, char **argv, const char *actions);

#endif
