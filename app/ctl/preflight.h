/* What stops a start, found beforehand. The scripts in deploy/ and a reload run these checks
 * through `queenctl check`. Keys are judged in security.h. */
#ifndef CTL_PREFLIGHT_H
#define CTL_PREFLIGHT_H

#include "base/settings.h"

/* Values that are wrong on any host. */
[[nodiscard]] bool preflight_values(const struct settings *settings, struct err *err);

/* Files, directories and addresses that this host cannot provide. Leaves nothing behind.
 * Root becomes the instance's user for good, so call it after all that needs root. */
[[nodiscard]] bool preflight_host(const struct settings *settings, void (*warn)(const char *text),
                                  struct err *err);

/* Whether an installed Queen would create its private cluster at the next start. */
bool preflight_creates_cluster(const struct settings *settings);

#endif
