/* Asks PostgreSQL how many connections it has for this host. */
#include "pg/capacity.h"

#include "pg/limit.h"

bool capacity_count(PGconn *pg, int64_t own, int64_t *capacity, struct err *err)
{
    int64_t pid, vacant, held;
    if (!sql_number(pg, "select pg_backend_pid()", &pid, err))
        return false;
    if (pid != PQbackendPID(pg)) {
        *capacity = CAPACITY_POOLED;
        return true;
    }
    /* One transaction sees one state of pg_stat_activity. */
    if (!sql_run(pg, "begin; set local statement_timeout = '5s'", 0, NULL, err) ||
        !sql_number(pg, "select " PG_FREE_CONNECTIONS_SQL " + 1", &vacant, err) ||
        !sql_number(pg,
                    "select count(*) from pg_stat_activity where application_name like 'queen-%'"
                    " and datname = current_database() and usename = session_user"
                    " and client_addr is not distinct from inet_client_addr()",
                    &held, err)) {
        (void)sql_run(pg, "rollback", 0, NULL, NULL);
        return false;
    }
    *capacity = vacant + (held < own ? held : own);
    if (*capacity < 0)
        *capacity = 0;
    return sql_run(pg, "commit", 0, NULL, err);
}
