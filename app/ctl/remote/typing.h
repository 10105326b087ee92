/* Finds in a command line what was pasted from a document or left by a script. */
#ifndef CTL_REMOTE_TYPING_H
#define CTL_REMOTE_TYPING_H

#include "ctl/remote/client.h"

/* Warns if a name has something that was probably not meant. `what` is such as "--group".
 * The name is used as it is, because something may really have it. */
void typing_check_name(const char *what, const char *name);

/* The same for a queue, unless it exists. Only a doubtful name costs a request. */
void typing_check_queue(struct client *client, const char *queue);

/* Removes white space and invisible characters from a URL, token or tenant in place. Warns about
 * what else is doubtful, without showing the value. */
void typing_clean_setting(const char *what, char *value);

/* The same for the variables that hold them. Call it before any thread starts. */
void typing_clean_environment(void);

#endif
