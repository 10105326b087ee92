/* The part of queenctl migrate that looks for hosts which a change of the schema would break. */
#ifndef CTL_MIGRATE_HOSTS_H
#define CTL_MIGRATE_HOSTS_H

#include "base/err.h"

#include <libpq-fe.h>

/* Fails while a host of a release before the previous one is connected. Warns if it cannot
 * tell. The table queen.schema_functions must exist. */
[[nodiscard]] bool hosts_check_releases(PGconn *pg, struct err *err);

#endif
