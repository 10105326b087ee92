/* The claims of a client token, which POST /api/v1/tokens mints. They have fixed names, whatever
 * the settings call those of other tokens. */
#ifndef AUTH_CLIENT_TOKEN_H
#define AUTH_CLIENT_TOKEN_H

#include "auth/caller.h"

#include <json-c/json_object.h>

/* The signature covers it, so no other token can be made of a client token, nor the reverse. */
#define CLIENT_TOKEN_PREFIX "qt_"

/* Adds the caller's subject, minter, tenant, roles, rate and grants. */
void client_token_write(const struct caller *caller, json_object *claims);

/* Sets those members of a caller that has none yet. They point into the arena. */
[[nodiscard]] bool client_token_read(json_object *claims, struct arena *arena,
                                     struct caller *caller);

#endif
