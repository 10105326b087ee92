/* Checks what a DELETE sends beyond its route's filters. An ignored filter deletes more than was
 * asked for, so such input is ignored only when it cannot have been meant to narrow the deletion.
 */
#ifndef WORKER_DELETE_GUARD_H
#define WORKER_DELETE_GUARD_H

#include "worker/core/route_call.h"

struct delete_rule {
    const char *const
        *filters; /* the query parameters of the route, NULL-terminated; may be NULL */
    const char *path_fields[ROUTE_MAX_NAMES]; /* field names of the path's variable parts */
    const char *body_field;                   /* the handler reads an object for it; may be NULL */
};

/* False: refused and answered. */
[[nodiscard]] bool delete_guard_admit(const struct route_call *c, const struct delete_rule *rule);

/* The same judgement of one parameter or field, for another route that drops work. */
bool delete_guard_ignores(const struct route_call *c, const struct delete_rule *rule,
                          struct slice name, struct slice value);

#endif
