/* Hands Queen's connection parameters to PostgreSQL's clients. They never go into the arguments,
 * where every user could read a password. */
#ifndef CTL_PG_ENVIRONMENT_H
#define CTL_PG_ENVIRONMENT_H

#include "base/err.h"

#include <libpq-fe.h>

/* False if a parameter of conninfo cannot be handed over. err names it, but not its value. */
[[nodiscard]] bool pg_environment_check(const char *conninfo, struct err *err);

/* Makes the program that this process executes, and its children, connect to the server of pg,
 * which was reached through conninfo. May leave a descriptor open for them. */
[[nodiscard]] bool pg_environment_export(PGconn *pg, const char *conninfo, struct err *err);

#endif
