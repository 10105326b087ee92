/* The part of queenctl migrate that sets the privileges of what it makes.
 *
 * PostgreSQL lets PUBLIC call every new function. So each step of migrate takes that right from the
 * functions that it has made `security definer`, whether by a migration, a new file or a new
 * signature. The SQL files revoke nothing themselves. A function that is replaced in place keeps
 * its privileges, and so does one of the user's.
 *
 * A broker's role that was set up without queenctl grant has no default privileges, and its hosts
 * keep running. So on a new table, a role that may insert into log_segments gets each right that it
 * has there, and no other. For a new sequence, the model is outbox_id_seq. */
#ifndef CTL_MIGRATE_PRIVILEGES_H
#define CTL_MIGRATE_PRIVILEGES_H

#include "base/err.h"

#include <libpq-fe.h>

/* A query for those roles, in the column `role`. */
#define PRIVILEGES_WRITERS                                                                         \
    "select distinct grantee::regrole as role from pg_class, aclexplode(relacl)"                   \
    " where oid = to_regclass('queen.log_segments') and privilege_type = 'INSERT'"                 \
    " and grantee not in (0, relowner)"

/* Before the step's first change. Also closes Queen's functions, with a warning from the server, if
 * they were restored without their privileges. The table of the function files must exist. */
[[nodiscard]] bool privileges_begin(PGconn *pg, struct err *err);

/* After the step's last change, in the same transaction. */
[[nodiscard]] bool privileges_close(PGconn *pg, struct err *err);

#endif
