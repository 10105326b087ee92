/* Refuses input that would have narrowed a change if the route did not ignore it: a dry run, a
 * condition or a selector. It knows such input by name, and other unused input only gets a warning.
 * The query and the body of a DELETE have the stricter delete_guard.h instead. */
#ifndef WORKER_CHANGE_GUARD_H
#define WORKER_CHANGE_GUARD_H

#include "wire/json.h"
#include "worker/core/route_call.h"

/* What a route does with If-Match and If-None-Match. */
enum change_conditions {
    CONDITIONS_REFUSED,        /* unless they hold for everything that exists */
    CONDITIONS_REFUSED_UPSERT, /* the same, but the route creates what does not exist */
    CONDITIONS_IGNORED,        /* with a warning: the path names nothing that they could refer to */
    CONDITIONS_READ,
};

/* What a caller might expect to select among. Each value includes those before it. */
enum change_target {
    TARGET_NONE,
    TARGET_GROUPS,
    TARGET_PARTITIONS,
    TARGET_MESSAGES,
    TARGET_QUEUES
};

struct change_rule {
    enum change_target target;
    bool has_dry_run; /* the handler obeys dryRun */
};

/* These return false if the request was refused and answered. */
MUST_CHECK bool change_guard_admit_headers(struct request *r, enum change_conditions conditions);

/* Checks the query now, and each field that the handler's json_field_pick() does not know.
 * The names in the path must be a group, a queue and a partition in this order, or ids. */
MUST_CHECK bool change_guard_admit(const struct route_call *c, struct change_rule rule);

/* For a route with a dry run: whether the body's field or the query asks for one. */
MUST_CHECK bool change_guard_read_dry_run(struct json_value field, bool *dry_run, struct err *err);

#endif
