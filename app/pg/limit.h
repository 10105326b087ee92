/* PostgreSQL's limits on connections: how many are free, and whether a refusal is due to them. */
#ifndef PG_LIMIT_H
#define PG_LIMIT_H

/* An SQL expression: how many more sessions like this one the server, the role and the database
 * admit. It is negative when reserved connections are in use. The last two limits do not bind a
 * superuser. backend_type is NULL for the sessions of other roles. */
#define PG_FREE_CONNECTIONS_SQL                                                                    \
    "(select least(current_setting('max_connections')::int"                                        \
    " - current_setting('superuser_reserved_connections')::int"                                    \
    " - coalesce(current_setting('reserved_connections', true)::int, 0) - count(*),"               \
    " (select rolconnlimit from pg_roles where rolname = session_user and rolconnlimit >= 0"       \
    "  and not rolsuper) - count(*) filter (where usename = session_user),"                        \
    " (select datconnlimit from pg_database, pg_roles where datname = current_database()"          \
    "  and datconnlimit >= 0 and rolname = session_user and not rolsuper)"                         \
    "  - count(*) filter (where datname = current_database()))"                                    \
    " from pg_stat_activity"                                                                       \
    " where coalesce(backend_type = 'client backend', datname is not null and usename is not "     \
    "null))"

/* Why an attempt has failed that logged in and then got no answer. */
#define PG_POOL_IS_FULL "no answer after the login: a pooler may have no free session"

/* Whether an attempt by pg_connect_start() failed because the server or a pooler has no connection
 * left. message is libpq's. */
bool pg_limit_reached(const char *message);

/* Makes such an attempt at each host, and blocks meanwhile. It explains a failure of
 * sql_connect(), whose message has no SQLSTATE and may be in any language. */
bool pg_limit_refuses(const char *conninfo);

#endif
