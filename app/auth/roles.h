/* The roles, and what the settings call them in tokens. */
#ifndef AUTH_ROLES_H
#define AUTH_ROLES_H

#include "auth/caller.h"
#include "base/arena.h"
#include "base/settings.h"

#include <json-c/json_object.h>

/* The set of enum role that the claims grant. A claim that cannot be read grants nothing. */
unsigned roles_of_claims(const struct settings *settings, json_object *claims);

/* The role that is called "admin", "read-only" and so on, whatever the settings; or 0. */
unsigned roles_named(struct slice name);

/* The set with every weaker role added. Two such sets intersect in the rights that both have. */
unsigned roles_included(unsigned roles);

/* The JWT_ROLE_* setting of "admin", "read-only" and so on. NULL for any other name. */
const char *roles_setting(const struct settings *settings, const char *name);

/* "needs the role read-write or admin". A renamed role is followed by its setting, in brackets. */
const char *roles_needed(const struct settings *settings, enum access access, struct arena *arena);

#endif
