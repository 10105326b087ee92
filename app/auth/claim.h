/* Finds the claim that a setting names, at the top of a token or nested in it. */
#ifndef AUTH_CLAIM_H
#define AUTH_CLAIM_H

#include <json-c/json_object.h>

/* When a name can be read in several ways, the state that is listed last counts. */
enum claim_state {
    CLAIM_ABSENT,
    CLAIM_BROKEN, /* its path runs into a value that is not an object */
    CLAIM_FOUND,
};

struct claim {
    enum claim_state state;
    json_object *value; /* owned by the claims; NULL for JSON's null and when not found */
};

/* "a.b" is the member of exactly that name or, without one, member b of member a. The names along a
 * path may contain dots themselves, as in "kubernetes.io.namespace"; the longest one wins. */
struct claim claim_find(json_object *claims, const char *name);

/* Whether a member at any depth has the same last part as the name, and a value that counts(). */
bool claim_occurs(json_object *claims, const char *name, bool (*counts)(json_object *value));

#endif
