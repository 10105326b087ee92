/* Recognises a refusal for lack of connections. */
#include "pg/limit.h"

#include "pg/conninfo.h"

#include <poll.h>
#include <string.h>

enum { ANSWER_MS = 2000 }; /* for each step of an attempt to connect */

/* libpq gives the SQLSTATE of a failed attempt only within a verbose message. */
bool pg_limit_reached(const char *message)
{
    return strstr(message, ":  53300: ") != NULL ||
           strstr(message, "no more connections allowed") != NULL; /* PgBouncer */
}

bool pg_limit_refuses(const char *conninfo)
{
    bool full = false;
    for (unsigned host = 0; host < pg_host_count(conninfo) && !full; host++) {
        struct err ignored;
        PGconn *pg = pg_connect_start(conninfo, "queenctl", host, &ignored);
        PostgresPollingStatusType step = PGRES_POLLING_WRITING;
        while (PQstatus(pg) != CONNECTION_BAD && step != PGRES_POLLING_OK) {
            struct pollfd fd = {.fd = PQsocket(pg),
                                .events = step == PGRES_POLLING_READING ? POLLIN : POLLOUT};
            if (poll(&fd, 1, ANSWER_MS) <= 0)
                break;
            step = PQconnectPoll(pg);
        }
        full = pg_limit_reached(PQerrorMessage(pg));
        PQfinish(pg);
    }
    return full;
}
