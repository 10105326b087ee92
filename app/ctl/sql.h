/* Blocking statements for the commands of queenctl. Parameters and results are text. */
#ifndef CTL_SQL_H
#define CTL_SQL_H

#include "base/err.h"

#include <libpq-fe.h>
#include <stdint.h>

/* Runs SQL without rows of interest. With params NULL it may hold several statements. */
bool sql_run(PGconn *pg, const char *sql, int count, const char *const *params, struct err *err);

/* The same, with the rows of the last statement. NULL with err; the caller clears the result. */
MUST_CHECK PGresult *sql_rows(PGconn *pg, const char *sql, int count, const char *const *params,
                              struct err *err);

/* Begins a transaction that is READ COMMITTED, durable and free to take long, whatever the
 * database's defaults are. Every write of queenctl belongs in one. */
MUST_CHECK bool sql_begin(PGconn *pg, struct err *err);

/* Runs a query for one integer. NULL or no row gives 0. */
MUST_CHECK bool sql_number(PGconn *pg, const char *sql, int64_t *out, struct err *err);

#endif
