/* Limits a migration's waits for locks, and paces its tries. */
#include "ctl/migrate_locks.h"

#include "base/logger.h"
#include "ctl/migrate_functions.h"
#include "pg/sql.h"

#include <libpq-events.h>
#include <string.h>
#include <unistd.h>

#define LOCK_NOT_AVAILABLE "55P03"
#define DEADLOCK_DETECTED  "40P01"

/* The short wait is below the default deadlock_timeout, so an application's statement wins a
 * deadlock. Only the long one makes autovacuum yield, and outlasts transactions that overlap. */
#define SHORT_WAIT_MS "500"
#define LONG_WAIT_MS  "3000"
enum { SHORT_TRIES = 3 };

/* A pause lasts from 1 to 5 s. A lasting blocker is logged about every 30 s. */
enum { LOOK_US = 250000, LEAST_LOOKS = 4, MOST_LOOKS = 20, REPEATS_PER_LINE = 6 };

#define OWN_SESSION "queen.session_is_own_v1(a.application_name)"

#define TABLE_LOCKS                                                                                \
    "pg_locks l join pg_stat_activity a on a.pid = l.pid and a.datid = l.database"                 \
    " and a.datname = current_database() and l.granted and l.pid <> pg_backend_pid()"

/* The tables that other programs hold come first, so that little is locked during that wait.
 *
 * A session may hold the next table while it waits for an earlier one, and can begin to do so at
 * any time. So the wait is cut into slices, with a search for such sessions after each. Queen's own
 * are cancelled, and their programs repeat the call. For any other, a short try lets go of all
 * tables and begins with that one. A long try leaves the deadlock to PostgreSQL. */
static const char take_all_sql[] =
    "do $$ declare"
    " v_limit constant int := extract(epoch from current_setting('lock_timeout')::interval) * 1000;"
    " v_left int := v_limit; v_slice int; v_table regclass; v_holder record;"
    " v_tables regclass[] := array(select c.oid from pg_class c"
    "  where c.relnamespace = 'queen'::regnamespace and c.relkind = 'r'"
    "  and c.relname not in ('schema_migrations', 'schema_functions', 'function_files')"
    "  and pg_has_role(c.relowner, 'usage')"
    "  order by c.oid in (select l.relation from " TABLE_LOCKS
    "   where l.relation is not null and not " OWN_SESSION ") desc, c.relname <> 'queues', c.oid);"
    " begin loop begin"
    "  foreach v_table in array v_tables loop"
    "   v_slice := 25;"
    "   loop"
    "    v_slice := least(v_slice, v_left);"
    "    perform set_config('lock_timeout', v_slice::text, true);"
    "    begin"
    "     execute format('lock table %s', v_table);"
    "     exit;"
    "    exception when lock_not_available then"
    "     v_left := v_left - v_slice;"
    "     v_slice := 2 * v_slice;"
    "     if v_left = 0 then raise; end if;"
    "    end;"
    "    perform pg_stat_clear_snapshot();"
    "    for v_holder in with recursive"
    "     waits as (select pid, pg_blocking_pids(pid) as blockers from pg_locks where not granted),"
    "     behind (pid) as (select pg_backend_pid()"
    "      union select w.pid from waits w join behind b on b.pid = any (w.blockers))"
    "     select distinct l.pid, " OWN_SESSION " as own from " TABLE_LOCKS
    "     where l.relation = v_table and l.pid in (table behind)"
    "    loop"
    "     begin"
    "      if v_holder.own then perform pg_cancel_backend(v_holder.pid); continue; end if;"
    "     exception when insufficient_privilege then null;"
    "     end;"
    "     if v_limit = " SHORT_WAIT_MS " then raise object_in_use; end if;"
    "    end loop;"
    "   end loop;"
    "  end loop;"
    "  exit;"
    " exception when object_in_use then"
    "  v_tables := v_table || array_remove(v_tables, v_table);"
    " end; end loop;"
    " perform set_config('lock_timeout', v_limit::text, true);"
    " end $$";

/* The clients' transactions that hold one of Queen's tables; only those in $1, unless it is NULL.
 * The condition may narrow them.
 * Autovacuum has no role, and a prepared transaction has no session. */
#define HOLDERS_SQL(condition)                                                                     \
    "select coalesce(array_agg(id order by id), '{}'), string_agg(name, ', ' order by id)"         \
    " from (select distinct l.virtualtransaction as id,"                                           \
    "  case when l.pid is null then 'a prepared transaction (see pg_prepared_xacts)'"              \
    "  else format('session %s (%s)', l.pid, concat_ws(', ', nullif(a.application_name, ''),"      \
    "   'role ' || a.usename, 'from ' || host(a.client_addr),"                                     \
    "   'open for ' || extract(epoch from now() - a.xact_start)::int || ' s')) end as name"        \
    "  from pg_locks l join pg_class c on c.oid = l.relation"                                      \
    "  left join pg_stat_activity a on a.pid = l.pid"                                              \
    "  where l.database = (select oid from pg_database where datname = current_database())"        \
    "  and c.relnamespace = to_regnamespace('queen') and l.granted and l.mode <> 'SIReadLock'"     \
    "  and (l.pid is null or a.usesysid is not null)"                                              \
    "  and ($1::text[] is null or l.virtualtransaction = any ($1))" condition ") as holders"
static const char holders_sql[] = HOLDERS_SQL("");
static const char other_holders_sql[] =
    HOLDERS_SQL(" and (l.pid = pg_backend_pid() or " OWN_SESSION ") is not true");
enum { HOLDERS_IDS, HOLDERS_NAMES };

/* An event procedure sees the error whichever part of a step has sent the statement. */
static int error_note(PGEventId id, void *event, void *data)
{
    if (id != PGEVT_RESULTCREATE)
        return 1;
    const char *state =
        PQresultErrorField(((PGEventResultCreate *)event)->result, PG_DIAG_SQLSTATE);
    if (state != NULL)
        ((struct locks *)data)->refused =
            strcmp(state, LOCK_NOT_AVAILABLE) == 0 || strcmp(state, DEADLOCK_DETECTED) == 0;
    return 1;
}

bool locks_watch(PGconn *pg, struct locks *locks, struct err *err)
{
    return PQregisterEventProc(pg, error_note, "locks", locks) != 0 ||
           err_set(err, "cannot watch the connection's errors");
}

void locks_reset(struct locks *locks)
{
    buf_free(&locks->blockers);
    *locks = (struct locks){0};
}

bool locks_limit(PGconn *pg, const struct locks *locks, struct err *err)
{
    bool patient = locks->near_misses % (SHORT_TRIES + 1) == SHORT_TRIES;
    const char *wait_ms = patient ? LONG_WAIT_MS : SHORT_WAIT_MS;
    return sql_run(pg, "select set_config('lock_timeout', $1, true)", 1, &wait_ms, err);
}

bool locks_take_all(PGconn *pg, struct err *err)
{
    return functions_apply_early(pg, "session_is_own_v1.sql", err) &&
           sql_run(pg, take_all_sql, 0, NULL, err);
}

/* Sleeps, and then replaces the holders with those of them that are left. NULL after an error. */
static PGresult *holders_await(PGconn *pg, PGresult *holders, struct err *err)
{
    (void)usleep(LOOK_US);
    const char *ids = PQgetvalue(holders, 0, HOLDERS_IDS);
    PGresult *left = sql_rows(pg, holders_sql, 1, &ids, err);
    PQclear(holders);
    return left;
}

static bool holders_exist(const PGresult *holders)
{
    return !PQgetisnull(holders, 0, HOLDERS_NAMES);
}

static void holders_report(struct locks *locks, const PGresult *holders)
{
    const char *ids = PQgetvalue(holders, 0, HOLDERS_IDS);
    bool same = locks->blockers.n > 0 && strcmp(locks->blockers.p, ids) == 0;
    locks->repeats = same ? locks->repeats + 1 : 0;
    locks->blockers.n = 0;
    buf_printf(&locks->blockers, "%s", ids);
    buf_putc(&locks->blockers, '\0');
    if (locks->repeats % REPEATS_PER_LINE == 0)
        logger_warn("migrate", "the migration waits, and running hosts keep serving. %s%s",
                    holders_exist(holders) ? "Queen's tables are held by "
                                           : "Autovacuum or short transactions hold a lock",
                    PQgetvalue(holders, 0, HOLDERS_NAMES));
}

bool locks_give_way(PGconn *pg, struct locks *locks, struct err *err)
{
    locks->refused = false;
    const char *all = NULL;
    PGresult *holders =
        sql_run(pg, "rollback", 0, NULL, err) ? sql_rows(pg, holders_sql, 1, &all, err) : NULL;
    for (int look = 0; holders != NULL && look < MOST_LOOKS; look++) {
        /* The calls that had only queued behind the migration are gone by now. */
        if (look == 1)
            holders_report(locks, holders);
        if (look >= LEAST_LOOKS && !holders_exist(holders))
            break;
        holders = holders_await(pg, holders, err);
    }
    if (holders == NULL)
        return false;
    /* A longer wait would not outlast a transaction that has outlasted the pause. */
    locks->near_misses = holders_exist(holders) ? 0 : locks->near_misses + 1;
    PQclear(holders);
    return true;
}

bool locks_find_others(PGconn *pg, struct other_holders *holders, struct err *err)
{
    const char *earlier = holders->ids;
    PGresult *rows = sql_rows(pg, other_holders_sql, 1, &earlier, err);
    if (rows == NULL)
        return false;
    PQclear(holders->rows);
    *holders = (struct other_holders){
        .rows = rows,
        .ids = PQgetvalue(rows, 0, HOLDERS_IDS),
        .names = holders_exist(rows) ? PQgetvalue(rows, 0, HOLDERS_NAMES) : NULL,
    };
    return true;
}
