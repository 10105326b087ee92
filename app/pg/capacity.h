/* The database connections that this host can have. */
#ifndef PG_CAPACITY_H
#define PG_CAPACITY_H

#include "pg/sql.h"

/* The capacity behind a pooler, whose limits cannot be read. */
#define CAPACITY_POOLED INT64_MAX

/* Counts the connections that are free, this one included, and up to `own` that Queen's programs at
 * this address hold. The bound is needed because several hosts may have one address. */
[[nodiscard]] bool capacity_count(PGconn *pg, int64_t own, int64_t *capacity, struct err *err);

#endif
