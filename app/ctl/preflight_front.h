/* The part of preflight_host() that concerns the bundled nginx. */
#ifndef CTL_PREFLIGHT_FRONT_H
#define CTL_PREFLIGHT_FRONT_H

#include "base/settings.h"

/* Whether the calling user could listen and serve TLS as the settings say. The port may be in use,
 * because the instance may be running. */
[[nodiscard]] bool preflight_front(const struct settings *settings, const char *user,
                                   struct err *err);

#endif
