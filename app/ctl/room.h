/* The database connections that this host can have. */
#ifndef CTL_ROOM_H
#define CTL_ROOM_H

#include "ctl/sql.h"

/* The room behind a pooler, whose limits cannot be read. */
#define ROOM_POOLED INT64_MAX

/* Counts the connections that are free or already held by Queen's programs at this address. */
MUST_CHECK bool room_count(PGconn *pg, int64_t *room, struct err *err);

#endif
