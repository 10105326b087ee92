/* The database connections that this host can have. */
#ifndef CTL_ROOM_H
#define CTL_ROOM_H

#include "ctl/sql.h"

/* The room behind a pooler, whose limits cannot be read. */
#define ROOM_POOLED INT64_MAX

/* Counts the connections that are free, this one included, and up to `own` that Queen's programs at
 * this address hold. The bound is needed because several hosts may have one address. */
MUST_CHECK bool room_count(PGconn *pg, int64_t own, int64_t *room, struct err *err);

#endif
