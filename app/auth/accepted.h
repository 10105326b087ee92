/* Settings that list the values a claim may have: JWT_ROLE_* and JWT_AUDIENCE.
 *
 * Commas separate the values, and the whole setting is a value too. A setting that contains '=' is
 * never split, because the parts of an LDAP name such as "CN=Queen,OU=Groups" are not roles. */
#ifndef AUTH_ACCEPTED_H
#define AUTH_ACCEPTED_H

#include "base/slice.h"

#include <json-c/json_object.h>

/* An empty value is never accepted. */
bool accepted_has(const char *setting, struct slice value);

/* Whether the claim is an accepted string, or an array that contains one. */
bool accepted_in_claim(const char *setting, json_object *claim);

/* The value to put into a new token; empty if the setting lists none. */
struct slice accepted_first(const char *setting);

#endif
