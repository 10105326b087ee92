/* The part of queenctl migrate that looks for connected hosts which the new schema would not serve.
 */
#ifndef CTL_MIGRATE_HOSTS_H
#define CTL_MIGRATE_HOSTS_H

#include "base/err.h"

#include <libpq-fe.h>

/* Fails, and names them, while hosts below revision_oldest are connected. Call it in a transaction.
 * first: behind a pooler, it watches for some seconds, because a host shows only while it works. */
[[nodiscard]] bool hosts_check_revisions(PGconn *pg, bool first, struct err *err);

#endif
