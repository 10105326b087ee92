/* The part of queenctl migrate that creates and drops indexes without blocking writers.
 *
 * CONCURRENTLY cannot run in a transaction. So a step only chooses the next such statement, commits
 * and then runs it. Once none is left, a step records the migration. The catalog is the only record
 * of progress, so any process may be killed at any time, and another may take over.
 *
 * An interrupted build leaves an invalid index. A step renames it while it holds the lock that
 * every build needs, and only that name is ever dropped, so no host drops another's finished index.
 *
 * `migration` is the text of a file that has only these statements, each ending a line:
 *   create index NAME on queen.TABLE ...;
 *   drop index queen.NAME; */
#ifndef CTL_MIGRATE_INDEXES_H
#define CTL_MIGRATE_INDEXES_H

#include "base/buf.h"
#include "base/err.h"
#include "base/settings.h"
#include "ctl/migrate_locks.h"

#include <libpq-fe.h>

/* Zero at first, but for the settings. */
struct indexes {
    const struct settings *settings;
    struct buf chosen; /* the statement to run after the step, with a NUL; empty if none */
    unsigned timeouts; /* each one doubles the next limit on a wait */
};

/* In a step: chooses a statement, if one is left. It leaves out those whose table is missing, or
 * empty and unused: a concurrent build would wait for every long transaction of the database. */
[[nodiscard]] bool indexes_choose(PGconn *pg, const char *migration, struct indexes *indexes,
                                  struct err *err);

/* After the step's commit: runs the chosen statement, if any. If its wait for other transactions
 * runs out, it logs them and succeeds, and the next step chooses again. */
[[nodiscard]] bool indexes_run_chosen(PGconn *pg, struct indexes *indexes,
                                      const struct locks *locks, struct err *err);

/* In the step that records the migration: runs the statements that indexes_choose() left out. */
[[nodiscard]] bool indexes_finish(PGconn *pg, const char *migration, struct err *err);

#endif
