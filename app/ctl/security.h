/* The security part of `queenctl check`. */
#ifndef CTL_SECURITY_H
#define CTL_SECURITY_H

#include "base/settings.h"

/* Loads the token and encryption keys as a worker does. */
[[nodiscard]] bool security_check_keys(const struct settings *settings, struct err *err);

/* Refuses the addresses that a worker would refuse. */
[[nodiscard]] bool security_check_addresses(const struct settings *settings, struct err *err);

/* Downloads the key set, if the settings use one, and looks for a usable key in it. */
[[nodiscard]] bool security_check_jwks(const struct settings *settings, struct err *err);

/* Reports settings that are accepted, but probably not meant. */
void security_warn(const struct settings *settings, void (*warn)(const char *text));

/* The warning for a container that listens only on its own loopback, or NULL. */
const char *security_bind_warning(const struct settings *settings);

#endif
