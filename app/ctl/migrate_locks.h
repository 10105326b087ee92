/* How a step of queenctl migrate gets its locks without stopping the hosts.
 *
 * Every call queues behind a waiting exclusive lock. So a step waits only briefly, rolls back, lets
 * the calls pass and begins again, for as long as it takes. */
#ifndef CTL_MIGRATE_LOCKS_H
#define CTL_MIGRATE_LOCKS_H

#include "base/buf.h"
#include "base/err.h"

#include <libpq-fe.h>

struct locks {
    bool refused;         /* the last error was a lock timeout or a deadlock */
    unsigned near_misses; /* tries in a row that no lasting transaction explains */
    unsigned repeats;     /* tries in a row that the same transactions have blocked */
    struct buf blockers;  /* those transactions, as the text of an SQL array */
};

/* Watches the errors of the connection. The struct starts zeroed, and must outlive it. */
[[nodiscard]] bool locks_watch(PGconn *pg, struct locks *locks, struct err *err);

/* After each step: forgets its tries, and frees their memory. */
void locks_reset(struct locks *locks);

/* Limits the waits of the current transaction. */
[[nodiscard]] bool locks_limit(PGconn *pg, const struct locks *locks, struct err *err);

/* Locks all tables that hosts and applications use, so that nothing later in the transaction can
 * wait or deadlock. Cancels only those of Queen's own statements that are in the way. */
[[nodiscard]] bool locks_take_all(PGconn *pg, struct err *err);

/* After a refusal: rolls back, logs who is in the way, and sleeps until the next try is due. */
[[nodiscard]] bool locks_give_way(PGconn *pg, struct locks *locks, struct err *err);

/* The transactions of other programs that hold Queen's tables. Starts zeroed. */
struct other_holders {
    PGresult *rows; /* owns the texts; the caller clears it */
    const char *ids;
    const char *names; /* NULL if there are none */
};

/* Finds them, and in a later call keeps those that are still open. Needs session_is_own_v1. */
[[nodiscard]] bool locks_find_others(PGconn *pg, struct other_holders *holders, struct err *err);

#endif
