/* Asks PostgreSQL how many connections it has for this host. */
#include "ctl/room.h"

bool room_count(PGconn *pg, int64_t *room, struct err *err)
{
    int64_t pid;
    if (!sql_number(pg, "select pg_backend_pid()", &pid, err))
        return false;
    if (pid != PQbackendPID(pg)) {
        *room = ROOM_POOLED;
        return true;
    }
    return sql_number(pg,
                      "select current_setting('max_connections')::int"
                      " - current_setting('superuser_reserved_connections')::int - count(*)"
                      " from pg_stat_activity where pid <> pg_backend_pid()"
                      " and coalesce(backend_type = 'client backend', datname is not null)"
                      " and not (application_name like 'queen-%'"
                      " and client_addr is not distinct from inet_client_addr())",
                      room, err);
}
