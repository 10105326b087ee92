/* Recognises a refusal for lack of connections. */
#include "pg/limit.h"

#include "pg/blocking.h"

#include <string.h>

/* libpq gives the SQLSTATE of a failed attempt only within a verbose message. */
bool pg_limit_reached(const char *message)
{
    return strstr(message, ":  53300: ") != NULL || strstr(message, PG_POOL_IS_FULL) != NULL ||
           strstr(message, "no more connections allowed") != NULL; /* PgBouncer */
}

bool pg_limit_refuses(const char *conninfo)
{
    struct err err;
    PGconn *pg = pg_connect_blocking(conninfo, PQERRORS_VERBOSE, false, &err);
    bool full = pg == NULL && pg_limit_reached(err.text);
    PQfinish(pg);
    return full;
}
