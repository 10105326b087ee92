/* Opens a blocking connection, and runs statements on it. */
#include "pg/sql.h"

#include "base/logger.h"
#include "pg/blocking.h"
#include "pg/session.h"

#include <stdlib.h>

enum { OLDEST_SERVER = 140000 }; /* as PQserverVersion() counts */

static void connect_notice(void *, const PGresult *r)
{
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    logger_info("database", "%s", text != NULL ? text : "(no text)");
}

PGconn *sql_connect(const struct settings *settings, bool patient, struct err *err)
{
    PGconn *pg = pg_connect_blocking(settings->database_url, PQERRORS_DEFAULT, patient, err);
    if (pg == NULL)
        return NULL;
    if (PQserverVersion(pg) < OLDEST_SERVER) {
        (void)err_set(err, "PostgreSQL %s is too old: %d or later is needed",
                      PQparameterStatus(pg, "server_version"), OLDEST_SERVER / 10000);
        PQfinish(pg);
        return NULL;
    }
    PQsetNoticeReceiver(pg, connect_notice, NULL);
    return pg;
}

PGresult *sql_rows(PGconn *pg, const char *sql, int count, const char *const *params,
                   struct err *err)
{
    PGresult *r = params == NULL ? PQexec(pg, sql)
                                 : PQexecParams(pg, sql, count, NULL, params, NULL, NULL, 0);
    ExecStatusType status = PQresultStatus(r);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK)
        return r;
    (void)err_set(err, "%s", PQerrorMessage(pg));
    PQclear(r);
    return NULL;
}

bool sql_run(PGconn *pg, const char *sql, int count, const char *const *params, struct err *err)
{
    PGresult *r = sql_rows(pg, sql, count, params, err);
    bool done = r != NULL;
    PQclear(r);
    return done;
}

bool sql_begin(PGconn *pg, struct err *err)
{
    struct buf sql = {0};
    BUF_PUT_LITERAL(&sql, "begin isolation level read committed; set local statement_timeout = 0;"
                          " set local idle_in_transaction_session_timeout = '15s';"
                          " set local tcp_user_timeout = '15s'; set local jit = off;"
                          " select set_config('transaction_timeout', '0', true)" /* PostgreSQL 17 */
                          " where current_setting('transaction_timeout', true) is not null;"
                          " select set_config('synchronous_commit', 'on', true)"
                          " where current_setting('synchronous_commit') = 'off'; select ");
    session_sql_formats(&sql, "true");
    buf_putc(&sql, '\0');
    bool begun = sql_run(pg, sql.p, 0, NULL, err);
    buf_free(&sql);
    return begun;
}

bool sql_number(PGconn *pg, const char *sql, int64_t *out, struct err *err)
{
    PGresult *r = sql_rows(pg, sql, 0, NULL, err);
    if (r == NULL)
        return false;
    *out = PQntuples(r) > 0 ? strtoll(PQgetvalue(r, 0, 0), NULL, 10) : 0;
    PQclear(r);
    return true;
}
