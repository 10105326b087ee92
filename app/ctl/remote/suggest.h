/* Prints commands that a user can paste into a shell. */
#ifndef CTL_REMOTE_SUGGEST_H
#define CTL_REMOTE_SUGGEST_H

#include "ctl/remote/options.h"

struct suggestion {
    const char *command;           /* with its flags, such as "dlq add --end-lease" */
    const char *group, *partition; /* may be NULL */
    const char *key;               /* of a schedule; may be NULL */
    const char *argument;          /* follows the queue; may be NULL */
};

/* Prints `lead` and the command, for the broker, tenant and queue of `options`. */
void suggest(const struct options *options, const char *lead, struct suggestion suggestion);

/* The same on stderr. */
void suggest_note(const struct options *options, const char *lead, struct suggestion suggestion);

#endif
