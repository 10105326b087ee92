/* The messages that a change of options would delete. */
#ifndef CTL_REMOTE_DELETIONS_H
#define CTL_REMOTE_DELETIONS_H

#include "ctl/remote/client.h"

/* Prints the counts in the client's answer, which is that of a dry run. False if it has none. */
bool deletions_print(struct client *client);

/* Prints them, and asks for consent if there are any. */
[[nodiscard]] bool deletions_confirm(struct client *client, const struct options *options);

#endif
