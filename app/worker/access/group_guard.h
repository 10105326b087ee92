/* A group's start, conflation and condition hold in all its partitions. So a caller whose grants
 * cover only some partitions can create a group only with the host's defaults.
 *
 * Clients repeat their choices in every pop, and only SQL knows whether a pop is the group's first.
 * Such a caller's choices therefore go to SQL with the mode "existing", and SQL raises
 * SQLSTATE_SCOPE_DENIED where it would have to store one. Any later pop pays nothing for this. */
#ifndef WORKER_GROUP_GUARD_H
#define WORKER_GROUP_GUARD_H

#include "worker/core/worker.h"

/* What a pop or a position asks for, in case it is the group's first. */
struct group_choice {
    struct slice queue, group; /* the queue's stored name */
    bool only_new;             /* its subscriptionMode, or else the host's default */
    bool has_more;             /* a start time, conflation or a condition */
};

/* The subscription mode for SQL: "all", "new" or "existing". It is static text. */
struct slice group_guard_mode(const struct worker *w, const struct request *r,
                              struct group_choice choice);

#endif
