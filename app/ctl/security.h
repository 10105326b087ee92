/* The security part of `queenctl check`. */
#ifndef CTL_SECURITY_H
#define CTL_SECURITY_H

#include "base/settings.h"

/* Loads the token and encryption keys as a worker does. */
[[nodiscard]] bool security_check_keys(const struct settings *settings, struct err *err);

/* Downloads the key set, if the settings use one, and looks for a usable key in it. */
[[nodiscard]] bool security_check_jwks(const struct settings *settings, struct err *err);

/* Reports settings that work but are unsafe. */
void security_warn(const struct settings *settings, void (*warn)(const char *text));

/* Whether a value of QUEEN_BIND can be reached from this host only. */
bool security_is_loopback(const char *addresses);

/* What to do about a port that is open without authentication: a sentence without its period. */
struct err security_port_advice(const struct settings *settings);

/* The warning for a container that listens only on its own loopback, or NULL. */
const char *security_bind_warning(const struct settings *settings);

#endif
