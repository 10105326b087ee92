/* Recognises the sessions of releases that this schema does not serve.
 *
 * A session does not state its release, so its last statement must give it away. Every keeper
 * holds a session queen-timers, whose usual statement fires the timers. Its columns changed in
 * 0.7.0. upgrade.test.mjs fails for a release that has become too old and is not recognised. */
#include "ctl/migrate_hosts.h"

#include "base/logger.h"
#include "pg/sql.h"

#include <unistd.h>

#define PREVIOUS_RELEASE  "0.7.0"
#define PREVIOUS_REVISION "224"

/* The sessions of a host that has just stopped get a second to end. The looks go on for another
 * second, because behind a pooler a statement shows only until another client takes its session. */
enum { GRACE_LOOKS = 20, LOOKS = 40, PAUSE_US = 50000 };

enum { OLDER_ADDRESSES, SETTLED };

/* A role may be unable to read the statements of the hosts. The functions' revision then decides,
 * because a host of the previous release has installed its own before it serves. */
static const char sessions_sql[] =
    "select pg_stat_clear_snapshot();"
    "select string_agg(distinct address, ', ') filter (where older),"
    " count(*) = 0 or bool_and(served) filter (where application_name = 'queen-timers')"
    " from (select application_name, coalesce(host(client_addr), case when state is null"
    "   then 'an address of role ' || usename else 'a local socket' end) as address,"
    "  query like 'select queue, partition, fired, partition_id,%' as served,"
    "  case when state <> 'disabled' then query like any (array["
    "    'select queue, partition, fired, next_us%',"
    /* an older keeper's other frequent statements, for a pooler's sake */
    "    '%outbox_read_v1()', '%outbox_read_v1(true)', '%log_recent_writes_v1(%'])"
    "   else application_name = 'queen-timers' and revision < " PREVIOUS_REVISION " end as older"
    "  from pg_stat_activity, (select max(revision) as revision from queen.schema_functions) as f"
    "  where datname = current_database() and application_name like 'queen-%'"
    "  and revision is not null) as sessions";

bool hosts_check_releases(PGconn *pg, struct err *err)
{
    for (int look = 0; look < LOOKS; look++) {
        PGresult *r = sql_rows(pg, sessions_sql, 0, NULL, err);
        if (r == NULL)
            return false;
        bool older = !PQgetisnull(r, 0, OLDER_ADDRESSES);
        bool decided = older ? look >= GRACE_LOOKS : *PQgetvalue(r, 0, SETTLED) == 't';
        if (decided && older)
            (void)err_set(err,
                          "hosts of a release before " PREVIOUS_RELEASE " are connected, and would "
                          "fail on the new schema. Nothing was changed. Stop them, or upgrade them "
                          "to " PREVIOUS_RELEASE " first, and then try again. If this host is one "
                          "of them, stop Queen and start it again. If they have stopped, run "
                          "RECONNECT in PgBouncer. They connect from %s",
                          PQgetvalue(r, 0, OLDER_ADDRESSES));
        PQclear(r);
        if (decided)
            return !older;
        (void)usleep(PAUSE_US);
    }
    logger_warn("migrate",
                "role %s cannot tell the release of a connected host. If that host runs a release "
                "before " PREVIOUS_RELEASE ", upgrade it now",
                PQuser(pg));
    return true;
}
