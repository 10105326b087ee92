/* Who can reach an instance that checks no tokens: this host, unless JWT_ENABLED is set to false.
 */
#ifndef BASE_EXPOSURE_H
#define BASE_EXPOSURE_H

#include "base/settings.h"

/* Whether a value of QUEEN_BIND can be reached from this host only. */
bool exposure_is_loopback(const char *addresses);

/* Whether tokens are on, or JWT_ENABLED has turned them off. */
bool exposure_is_chosen(const struct settings *settings);

/* Refuses a bundled nginx that would admit strangers. */
[[nodiscard]] bool exposure_check_bind(const struct settings *settings, struct err *err);

/* The same for the workers' socket, which is a path or HOST:PORT. */
[[nodiscard]] bool exposure_check_socket(const struct settings *settings, const char *address,
                                         struct err *err);

/* Appends a line for each name that the bundled nginx serves besides the local ones, or only the
 * line "*" if it serves every name. */
void exposure_host_names(const struct settings *settings, struct buf *out);

#endif
