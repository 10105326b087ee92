/* Connecting and waiting for the programs without an event loop. */
#ifndef PG_BLOCKING_H
#define PG_BLOCKING_H

#include "base/err.h"

#include <libpq-fe.h>

/* Connects to the first server that accepts writes and answers a statement. Otherwise NULL, and err
 * has the reason of each server. With `patient`, it waits for a session for as long as a pooler
 * lets it, and for 15 s if the server has no connection left. */
[[nodiscard]] PGconn *pg_connect_blocking(const char *conninfo, PGVerbosity verbosity, bool patient,
                                          struct err *err);

/* As PQexec(), but returns NULL with err if there is no whole answer within limit_ms. It then
 * cancels the statement, and the caller must close the connection. Unlike statement_timeout, this
 * also bounds a commit. */
[[nodiscard]] PGresult *pg_exec_within(PGconn *pg, const char *sql, unsigned limit_ms,
                                       struct err *err);

#endif
