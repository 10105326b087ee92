/* Finds the claim that a setting names, at the top of a token or nested in it. */
#ifndef AUTH_CLAIM_H
#define AUTH_CLAIM_H

#include "base/arena.h"

#include <json-c/json_object.h>

enum { CLAIM_MAX_BYTES = 1024 }; /* of the tenant, and of each entry of queues */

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

/* They separate the parts of a path, a URL or a namespace. */
#define CLAIM_PATH_SIGNS "./:"

/* Whether a member at any depth has a value that counts(), and the name's last part at its end,
 * behind one of the separators. So "grants" occurs as "custom:grants" and as a URL's last part. */
bool claim_occurs(json_object *claims, const char *name, const char *separators,
                  bool (*counts)(json_object *value));

/* Copies UTF-8 text without NUL. Leaves out unchanged if the value is absent or null. */
[[nodiscard]] bool claim_read_text(json_object *value, struct arena *arena, struct slice *out);

#endif
