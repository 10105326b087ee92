/* The part of queenctl migrate that keeps PUBLIC away from functions that run as their owner.
 *
 * PostgreSQL lets PUBLIC call every new function. So each step of migrate takes that right from the
 * functions that it has made `security definer`, whether by a migration, a new file or a new
 * signature. The SQL files revoke nothing themselves. A function that is replaced in place keeps
 * its privileges, and so does one of the user's. */
#ifndef CTL_MIGRATE_PRIVILEGES_H
#define CTL_MIGRATE_PRIVILEGES_H

#include "base/err.h"

#include <libpq-fe.h>

/* Before the step's first change. Also closes Queen's functions, with a warning from the server, if
 * they were restored without their privileges. The table queen.schema_functions must exist. */
MUST_CHECK bool privileges_begin(PGconn *pg, struct err *err);

/* After the step's last change, in the same transaction. */
MUST_CHECK bool privileges_close(PGconn *pg, struct err *err);

#endif
