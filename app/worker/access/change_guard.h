/* Refuses input that would have narrowed a change if the route did not ignore it: a dry run, a
 * condition or a selector. It knows such input by name, and other unused input only gets a warning.
 * A name that the route knows, such as uniqueKey, follows the rule of wire/stray.h.
 * The query and the body of a DELETE have the stricter delete_guard.h instead. */
#ifndef WORKER_CHANGE_GUARD_H
#define WORKER_CHANGE_GUARD_H

#include "wire/json.h"
#include "wire/stray.h"
#include "worker/access/change_ids.h"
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

/* A field of the body that the handler obeys, and that a client may repeat under another name. */
enum change_field {
    FIELD_NONE,
    FIELD_GROUP,
    FIELD_QUEUE,
    FIELD_TIMESTAMP,
    FIELD_SUBSCRIPTION,
    FIELD_EXPECT,
    FIELD_MODE
};

/* Sets of enum change_id_kind. */
enum {
    IDS_OF_SCHEDULE = 1 << ID_PARTITION_NAME,
    IDS_OF_CURSOR = 1 << ID_PARTITION | 1 << ID_LEASE,
    IDS_OF_LEASE = IDS_OF_CURSOR | 1 << ID_TRANSACTION | 1 << ID_OFFSET,
};

struct change_rule {
    enum change_target target;
    bool has_dry_run; /* the handler obeys dryRun */
    enum change_field field;
    unsigned ids;       /* the kinds that the handler must check: change_guard_ids() */
    bool spans_tenants; /* so the caller's own tenant selects a part too */
    unsigned lacks;     /* a set of enum stray_lack; also of a route that reads */
};

/* These return false if the request was refused and answered. */
[[nodiscard]] bool change_guard_admit_headers(struct request *r, enum change_conditions conditions);

/* Checks the query now, and each field that the handler's json_field_pick() does not know.
 * The names in the path must be a group, a queue and a partition in this order, or ids. */
[[nodiscard]] bool change_guard_admit(const struct route_call *c, struct change_rule rule);

/* The ids that the guard has let pass so far. The handler calls it after reading the body. */
const struct change_id *change_guard_ids(void);

/* Whether a member only repeats `field`, whose value is `given`, in some spelling or as a list. */
bool change_guard_repeats(struct slice name, struct slice value, const char *field,
                          struct slice given, struct arena *arena);

/* For a route with a dry run: whether the body's field or the query asks for one. */
[[nodiscard]] bool change_guard_read_dry_run(struct json_value field, bool *dry_run,
                                             struct err *err);

#endif
