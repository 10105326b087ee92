/* Blocking statements for the programs without an event loop. Parameters and results are text. */
#ifndef PG_SQL_H
#define PG_SQL_H

#include "base/err.h"
#include "base/settings.h"

#include <libpq-fe.h>
#include <stdint.h>

/* Connects to the configured database, and refuses a server that is too old. NULL with err, which
 * holds no secret. With `patient`, it waits its turn in a full pooler. */
[[nodiscard]] PGconn *sql_connect(const struct settings *settings, bool patient, struct err *err);

/* Runs SQL without rows of interest. With params NULL it may hold several statements. */
bool sql_run(PGconn *pg, const char *sql, int count, const char *const *params, struct err *err);

/* The same, with the rows of the last statement. NULL with err; the caller clears the result. */
[[nodiscard]] PGresult *sql_rows(PGconn *pg, const char *sql, int count, const char *const *params,
                                 struct err *err);

/* Begins a transaction that is READ COMMITTED, durable, free to take long and has the formats of
 * session.h, whatever the database's defaults are. Every write of queenctl belongs in one.
 * PostgreSQL ends it if the program is silent for 15 s, so that a frozen one loses its locks. */
[[nodiscard]] bool sql_begin(PGconn *pg, struct err *err);

/* Runs a query for one integer. NULL or no row gives 0. */
[[nodiscard]] bool sql_number(PGconn *pg, const char *sql, int64_t *out, struct err *err);

#endif
