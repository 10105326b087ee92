/* Recognises the sessions of releases that this schema does not serve.
 *
 * A session does not state its release, so its last statement must give it away. The keepers of
 * 0.1.0 and 0.2.0 always hold a session queen-spool, which has either just been set up or has
 * stored a batch. Later keepers open it only while they drain the spool.
 * upgrade.test.mjs fails for a release that has become too old and is not recognised here. */
#include "ctl/migrate_hosts.h"

#include "base/logger.h"
#include "pg/sql.h"

#include <unistd.h>

#define PREVIOUS_RELEASE "0.3.0"
#define PREVIOUS_SCHEMA  "370"

/* The sessions of a host that has just stopped get a second to end. */
enum { TRIES = 10, PAUSE_US = 100000 };

enum { OLDER_ADDRESSES, UNDECIDED };

/* A role may be unable to read the statements of the hosts. The schema then decides, because a
 * host of the previous release has migrated it before it serves. */
static const char sessions_sql[] =
    "select pg_stat_clear_snapshot();"
    "select string_agg(distinct address, ', ') filter (where older), bool_or(older is null)"
    " from (select coalesce(host(client_addr), case when state is null then 'an address of role ' "
    "|| usename"
    "   else 'a local socket' end) as address,"
    "  case when state <> 'disabled' then query like any (array["
    /* the setup of a session in 0.1.0 and in 0.2.0 */
    "    $$%select set_config('TimeZone', 'UTC', false)%$$,"
    "    $$%= 'on', set_config('TimeZone', 'UTC', pooled)%$$,"
    /* a push in both, and the list that a worker of 0.2.0 polls */
    "    '%queen.log_push_multi_v1($1,%', '%queues_limited_v1(%'])"
    "   when application_name <> 'queen-spool' then false"
    "   when not exists (select from queen.schema_migrations"
    "    where number = " PREVIOUS_SCHEMA ") then true end as older"
    "  from pg_stat_activity"
    "  where datname = current_database() and application_name like 'queen-%') as sessions";

bool hosts_check_releases(PGconn *pg, struct err *err)
{
    for (int attempt = 0; attempt < TRIES; attempt++) {
        if (attempt > 0)
            (void)usleep(PAUSE_US);
        PGresult *r = sql_rows(pg, sessions_sql, 0, NULL, err);
        if (r == NULL)
            return false;
        bool none = PQgetisnull(r, 0, OLDER_ADDRESSES);
        if (!none)
            (void)err_set(err,
                          "hosts of a release before " PREVIOUS_RELEASE " are connected, and would "
                          "fail on the new schema. Stop them, or upgrade them to " PREVIOUS_RELEASE
                          " first. Then run queenctl migrate again. They connect from %s",
                          PQgetvalue(r, 0, OLDER_ADDRESSES));
        else if (*PQgetvalue(r, 0, UNDECIDED) == 't')
            logger_warn("migrate",
                        "role %s cannot read the statements of a connected host. If that host "
                        "runs a release before " PREVIOUS_RELEASE ", upgrade it now",
                        PQuser(pg));
        PQclear(r);
        if (none)
            return true;
    }
    return false;
}
