/* Finds the sessions whose application_name states too old a revision, or none. */
#include "ctl/migrate_hosts.h"

#include "ctl/migrate_functions.h"
#include "ctl/migrate_locks.h"
#include "pg/revision.h"
#include "pg/sql.h"

#include <stdio.h>
#include <unistd.h>

/* The sessions of a host that has just stopped get this long to end. An idle keeper sends several
 * statements in this time. */
constexpr int LOOKS = 30;
constexpr useconds_t PAUSE_US = 100'000;

enum { COLUMN_HOSTS, COLUMN_ONLY_THIS, COLUMN_POOLED };

/* $1: the oldest revision. $2: the process id that this client was told, which a pooler invents.
 *
 * A pooler's idle session keeps the name of its last client, which may have stopped. So behind a
 * pooler, only a session that was used during this transaction counts.
 * Each host has one session queen-timers. Another role's address and state are hidden. */
static const char hosts_sql[] =
    "with me as (select pg_backend_pid() <> $2::int as pooled),"
    " old as (select application_name, client_addr, state, usename,"
    "   substring(application_name from '^[^ ]+ r[0-9]+ ([^ ]+)') as name"
    "  from pg_stat_activity, me"
    "  where datname = current_database() and queen.session_is_own_v1(application_name)"
    "  and " REVISION_STATED_SQL " < $1::int"
    "  and (pooled and state = 'idle' and state_change < now()) is not true)"
    " select string_agg(distinct coalesce(name, 'a release before 2.0.0') || case"
    "   when (table me) then ' through the pooler' when state is null then ' as role ' || usename"
    "   else ' from ' || coalesce(host(client_addr), 'a local socket') end, ', '),"
    "  not (table me) and count(*) filter (where application_name ~ '^queen-timers') <= 1"
    "   and bool_and(state is not null and client_addr is not distinct from inet_client_addr()),"
    "  (table me)"
    " from old";

static PGresult *hosts_look(PGconn *pg, struct err *err)
{
    char oldest[16], pid[16];
    (void)snprintf(oldest, sizeof oldest, "%d", revision_oldest);
    (void)snprintf(pid, sizeof pid, "%d", PQbackendPID(pg));
    const char *params[] = {oldest, pid};
    return sql_run(pg, "select pg_stat_clear_snapshot()", 0, NULL, err)
               ? sql_rows(pg, hosts_sql, 2, params, err)
               : NULL;
}

static bool column_is_true(const PGresult *r, int column)
{
    return *PQgetvalue(r, 0, column) == 't';
}

/* deploy/upgrade.sh matches the first words of the last two texts, and restarts a single host.
 * Each list is last, because it may be cut. */
static bool hosts_refuse(const PGresult *r, const char *lasting_holders, struct err *err)
{
    const char *hosts = PQgetvalue(r, 0, COLUMN_HOSTS);
    if (column_is_true(r, COLUMN_ONLY_THIS) && lasting_holders != NULL)
        return err_set(err,
                       "Queen must stop for this migration, which would then have to wait. Nothing "
                       "was changed. Try again when these transactions have ended: %s",
                       lasting_holders);
    if (column_is_true(r, COLUMN_ONLY_THIS))
        return err_set(err,
                       "one host is connected that is too old for the new schema. Nothing was "
                       "changed. Stop Queen there, and then start the new release. If it has "
                       "stopped, run RECONNECT in PgBouncer. Connected: %s",
                       hosts);
    return err_set(err,
                   "hosts are connected that are too old for the new schema. Nothing was changed. "
                   "Stop Queen on every host, and then start the new release on each. If all have "
                   "stopped, run RECONNECT in PgBouncer. Connected: %s",
                   hosts);
}

static bool hosts_watch(PGconn *pg, bool first, struct other_holders *holders, struct err *err)
{
    for (int look = 1;; look++) {
        PGresult *r = locks_find_others(pg, holders, err) ? hosts_look(pg, err) : NULL;
        if (r == NULL)
            return false;
        bool found = !PQgetisnull(r, 0, COLUMN_HOSTS);
        bool pooled = column_is_true(r, COLUMN_POOLED);
        bool decided = !first || look == LOOKS || (pooled ? found : !found);
        bool allowed = !decided || !found || hosts_refuse(r, holders->names, err);
        PQclear(r);
        if (decided)
            return allowed;
        (void)usleep(PAUSE_US);
    }
}

bool hosts_check_revisions(PGconn *pg, bool first, struct err *err)
{
    struct other_holders holders = {};
    bool allowed = functions_apply_early(pg, "session_is_own_v1.sql", err) &&
                   hosts_watch(pg, first, &holders, err);
    PQclear(holders.rows);
    return allowed;
}
