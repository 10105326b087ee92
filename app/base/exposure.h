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

/* Refuses settings that have lost the key of an instance with tokens. Its nginx, or a proxy in
 * front of it, may admit anyone. */
[[nodiscard]] bool exposure_check_lost_key(const struct settings *settings, struct err *err);

/* Refuses to serve without tokens while the bundled nginx admits more than these settings say. */
[[nodiscard]] bool exposure_check_running_nginx(const struct settings *settings, struct err *err);

/* For those two checks, notes whether a worker that has started requires tokens. */
void exposure_record_tokens(const struct settings *settings);

/* Appends a line for each name that the bundled nginx serves besides the local ones, or only the
 * line "*" if it serves every name. */
void exposure_host_names(const struct settings *settings, struct buf *out);

#endif
