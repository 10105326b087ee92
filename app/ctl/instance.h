/* The commands of queenctl that configure and steer the local instance. */
#ifndef CTL_INSTANCE_H
#define CTL_INSTANCE_H

#include "ctl/ctl.h"

#include <pwd.h>

int scale_command(const struct settings *settings, int argc, char **argv);
int reload_command(const struct settings *settings, int argc, char **argv);
int check_command(const struct settings *settings, int argc, char **argv);
/* Does not use settings: a script must be able to stop an instance whose settings are wrong. */
int exec_command(const struct settings *settings, int argc, char **argv);

/* An installed queenctl that root runs becomes the owner of the run directory, because the shared
 * memory is that user's. Does nothing in any other case. */
[[nodiscard]] bool instance_become_owner(const struct settings *settings, struct err *err);

/* Gives up root for good. */
[[nodiscard]] bool instance_become(const struct passwd *owner, struct err *err);

#endif
