/* The checks of the database: schema, durability, connections, pooler, standbys, transactions. */
#include "ctl/doctor_database.h"

#include "base/sizing.h"
#include "ctl/ctl.h"
#include "ctl/doctor_commit.h"
#include "ctl/migrate_privileges.h"
#include "ctl/migrate_steps.h"
#include "ctl/pg_environment.h"
#include "ctl/pg_tools.h"
#include "ctl/stored_keys.h"
#include "pg/capacity.h"
#include "pg/limit.h"
#include "pg/pooler_mode.h"
#include "pg/revision.h"
#include "pg/session.h"
#include "pg/sql.h"
#include "schema_version.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A check that is one query. Each row is the text of a problem. */
struct query_check {
    const char *name;
    enum severity severity;
    const char *sql;
    const char *fine; /* said when there is no row */
};

static const struct query_check privileges = {
    .name = "privileges",
    .severity = SEVERITY_ERROR,
    .sql =
        "select format('role %I cannot use queen.%I. Run queenctl grant %1$s as the owner.',"
        " current_user, name) from ("
        "  select relname from pg_class, unnest('{select,insert,update,delete}'::text[]) privilege"
        "  where relnamespace = to_regnamespace('queen') and relkind = 'r'"
        "   and relname not like 'schema%' and not has_table_privilege(oid, privilege)"
        "  union all select proname from pg_proc where pronamespace = to_regnamespace('queen')"
        "   and not has_function_privilege(oid, 'execute')) missing (name) limit 1",
    .fine = "the role can use every table and function",
};

/* A warning, because an operator may have granted it. */
static const struct query_check public_functions = {
    .name = "public functions",
    .severity = SEVERITY_WARNING,
    .sql =
        "select format('every role that may use the schema can call queen.%I, which runs with its"
        " owner''s rights. Unless you intend that, run: revoke execute on function queen.%1$I(%s)"
        " from public', proname, oidvectortypes(proargtypes)) from pg_proc"
        " where pronamespace = to_regnamespace('queen') and prosecdef"
        "  and has_function_privilege('public', oid, 'execute') order by proname",
    .fine = "PUBLIC can call none that runs with its owner's rights",
};

/* The tables are those on which migrations 0560 to 0700 grant all rights. */
static const struct query_check table_rights = {
    .name = "table rights",
    .severity = SEVERITY_WARNING,
    .sql =
        "select format('role %s may do more on newer tables than on queen.log_segments, as after"
        " an upgrade to 0.7.0 or 0.8.0. Unless you intend that, run as the owner: revoke %s on %s"
        " from %1$s', role, string_agg(distinct lower(privilege_type), ', '),"
        "  string_agg(distinct 'queen.' || relname, ', '))"
        " from (" PRIVILEGES_WRITERS ") as writers, pg_class, aclexplode(relacl)"
        " where relnamespace = to_regnamespace('queen') and grantee = role"
        "  and relname = any ('{queue_changes,sqs_keys,queue_fetches,retry_tallies,"
        "retry_changes,queue_losses,log_wakeups,flow_jobs,flow_wakeups,flow_skips,flow_walks,"
        "list_polls,worker_queues,workers}')"
        "  and not has_table_privilege(role, 'queen.log_segments', privilege_type)"
        " group by role order by role::text collate \"C\"",
    .fine = "no upgrade has widened those of a role",
};

static const struct query_check sequences = {
    .name = "sequences",
    .severity = SEVERITY_ERROR,
    .sql = "select format('queen.%s is at %s, but %s is in use, so messages can be lost. Run"
           " queenctl migrate.', relname, reached, needed)"
           " from queen.sequences_behind_v1() join pg_class on oid = sequence",
    .fine = "none is behind the stored data",
};

/* $1: whether the connection string chooses synchronous_commit. */
static const struct query_check durability = {
    .name = "durability",
    .severity = SEVERITY_WARNING,
    .sql = "select name || ' is off, so a power loss can corrupt the database. Turn it on.'"
           " from pg_settings where name in ('fsync', 'full_page_writes') and setting = 'off'"
           " union all select 'the connection options turn synchronous_commit off, so a crash"
           " loses acknowledged work. Remove that option.'"
           " where $1 and current_setting('synchronous_commit') = 'off'"
           " union all select 'synchronous_commit is local, so a failover loses acknowledged work."
           " Set it to on.' where current_setting('synchronous_commit') = 'local'"
           "  and current_setting('synchronous_standby_names') <> ''"
           " union all select 'replication is asynchronous, so a failover loses acknowledged work."
           " Set synchronous_standby_names, or synchronous_mode in Patroni.'"
           " where current_setting('synchronous_standby_names') = ''"
           "  and exists (select from pg_stat_replication)",
    .fine = "commits are durable before they are acknowledged",
};

/* $1: whether this host has a key. */
static const struct query_check encryption = {
    .name = "encryption",
    .severity = SEVERITY_WARNING,
    .sql = "select 'this host has no key, so it refuses messages for encrypted queues. ' || advice"
           " from (" KEYLESS_QUEUES_SQL ") as queues (advice) where not $1"
           " union all select 'this database has been used with a key, and this host has none. It"
           " refuses messages for all ephemeral queues. Set QUEEN_ENCRYPTION_KEY, or run queenctl"
           " forget-key if no host has it any more.'"
           " where not $1 and queen.encryption_key_seen_v1()",
    .fine = "this host has a key, or needs none",
};

/* sync_state is NULL for a role without pg_read_all_stats. */
static const struct query_check standbys = {
    .name = "standby waits",
    .severity = SEVERITY_ERROR,
    .sql = "select 'no synchronous standby is connected, so every commit waits. Start one, or"
           " correct synchronous_standby_names.'"
           " where current_setting('synchronous_standby_names') <> '' and not exists"
           "  (select from pg_stat_replication where sync_state is distinct from 'async')"
           " union all select format('%s commits have waited for a standby for up to %s s. Check"
           " the standbys in pg_stat_replication.', count(*),"
           "  extract(epoch from now() - min(query_start))::int) from pg_stat_activity"
           " where wait_event = 'SyncRep' and query_start < now() - interval '1 s'"
           " having count(*) > 0",
    .fine = "no commit is stuck waiting for a standby",
};

/* $1: seconds. */
static const struct query_check transactions = {
    .name = "open transactions",
    .severity = SEVERITY_WARNING,
    .sql = "select format('pid %s (role %I, application %L) has had one open for %s s, which"
           " blocks vacuum. End it: select pg_terminate_backend(%1$s)', pid, usename,"
           "  application_name, extract(epoch from now() - xact_start)::int) from pg_stat_activity"
           " where backend_type = 'client backend' and xact_start < now() - $1 * interval '1 s'"
           "  and (datname = current_database() or backend_xid is not null)"
           " union all select format('prepared transaction %L blocks vacuum. Commit it or roll it"
           " back.', gid) from pg_prepared_xacts where prepared < now() - $1 * interval '1 s'"
           " union all select format('pid %s (role %I) has one open whose age is hidden. To see it:"
           " grant pg_read_all_stats to %I', pid, usename, current_user) from pg_stat_activity"
           " where backend_type is null and usename is not null and datname = current_database()"
           "  and coalesce(backend_xid, backend_xmin) is not null",
    .fine = "none is old",
};

static const struct query_check job_queues = {
    .name = "job queues",
    .severity = SEVERITY_WARNING,
    .sql = "select format('%s of them, such as %L, spread their jobs over 1,024 partitions, so a"
           " long job holds up others. Run for each: queenctl configure"
           " QUEUE spread=null', count(*), min(queen.name_qualified_v1(name))) from queen.queues"
           " where profile = 'jobs' and spread = 1024 and lease_scope is null having count(*) > 0",
    .fine = "none has the spread of 0.4.0",
};

/* $1: this host's settings. */
static const struct query_check queue_defaults = {
    .name = "queue defaults",
    .severity = SEVERITY_WARNING,
    .sql = "select format('%s is %s. Give all hosts the same value, and reload them.', setting,"
           " hosts) from queen.host_defaults_differing_v1($1) order by setting",
    .fine = "no host reports other QUEEN_DEFAULT_* settings",
};

/* Such a host has missed a migration. A pooler's idle session may keep the name of one that has
 * stopped, so only recent use counts. */
static const struct query_check old_hosts = {
    .name = "old hosts",
    .severity = SEVERITY_ERROR,
    .sql = "select format('a host that is too old for the schema is connected from %s. Stop it, and"
           " upgrade it.', coalesce(host(client_addr), 'a local socket')) from pg_stat_activity"
           " where datname = current_database() and queen.session_is_own_v1(application_name)"
           " and " REVISION_STATED_SQL " < " REVISION_SERVED_SQL
           " and state_change > now() - interval '10 s' group by client_addr",
    .fine = "none is too old for the schema",
};

static const struct query_check replaced_schemas = {
    .name = "restore",
    .severity = SEVERITY_WARNING,
    .sql = "select format('the schema %I holds the data from before a restore that has not"
           " finished. Run queen restore again, or keep the current data: drop schema %1$I"
           " cascade', nspname) from pg_namespace where nspname ~ '^queen_replaced_[0-9]+$'",
    .fine = "none has left a schema behind",
};

static const char unreadable_sql[] =
    "select format('role %I cannot read queen.%I, so queen backup fails. Run queenctl grant %1$s as"
    " the owner.', current_user, relname) from pg_class where relkind in ('r', 'S')"
    " and relnamespace = to_regnamespace('queen') and not has_table_privilege(oid, 'select')"
    " limit 1";

static void query_check(struct findings *f, PGconn *pg, const struct query_check *check,
                        const char *param)
{
    struct err err;
    f->check = check->name;
    PGresult *r = sql_rows(pg, check->sql, param != NULL, &param, &err);
    if (r == NULL) {
        finding_unchecked(f, &err);
        return;
    }
    if (PQntuples(r) == 0)
        finding(f, SEVERITY_OK, "%s", check->fine);
    for (int row = 0; row < PQntuples(r); row++)
        finding(f, check->severity, "%s", PQgetvalue(r, row, 0));
    PQclear(r);
}

static void schema_check(struct findings *f, PGconn *pg)
{
    int64_t version, served;
    struct err err;
    f->check = "schema";
    if (!sql_number(pg, "select max(number) from queen.schema_migrations", &version, NULL))
        finding(f, SEVERITY_ERROR, "missing or not readable. Run queenctl migrate.");
    else if (!sql_number(pg, "select " REVISION_SERVED_SQL, &served, &err) ||
             !revision_check((int)served, &err))
        finding(f, SEVERITY_ERROR, "%s.", err.text);
    else if (version < QUEEN_SCHEMA_VERSION)
        finding(f, SEVERITY_ERROR,
                "version %" PRId64 ", but this release needs %d. Run queenctl migrate.", version,
                QUEEN_SCHEMA_VERSION);
    else if (version > QUEEN_SCHEMA_VERSION)
        finding(f, SEVERITY_WARNING,
                "version %" PRId64 " is newer than this release's %d. Upgrade this host.", version,
                QUEEN_SCHEMA_VERSION);
    else
        finding(f, SEVERITY_OK, "version %" PRId64, version);
}

static void pooler_check(struct findings *f, PGconn *pg, const struct settings *s)
{
    struct err err;
    enum pooler_mode mode;
    f->check = "pooler";
    if (!pooler_mode_find(pg, s, &mode, &err))
        finding(f, SEVERITY_WARNING, "%s", err.text);
    else if (mode == POOLER_SHARES)
        finding(f, SEVERITY_WARNING,
                "transaction mode: a poll sees another host's push up to %" PRId64
                " ms late. Use session mode if that matters.",
                s->fallback_poll_ms);
    else
        finding(f, SEVERITY_OK, "%s", mode == POOLER_NONE ? "none" : "session mode");
}

/* The instance works with fewer than its most, but requests then wait for a connection. */
static void connections_check(struct findings *f, PGconn *pg, const struct settings *s,
                              int64_t workers)
{
    struct err err;
    int64_t capacity, own = sizing_most_connections(s, workers > 0 ? workers : sizing_workers(s));
    f->check = "connections";
    if (!capacity_count(pg, own, &capacity, &err)) {
        finding_unchecked(f, &err);
        return;
    }
    if (workers == 0)
        workers = *s->workers != '\0' ? sizing_workers(s) : sizing_workers_within(s, capacity);
    int64_t least = sizing_least_connections(s, workers);
    int64_t most = sizing_most_connections(s, workers);
    if (capacity == CAPACITY_POOLED)
        finding(f, SEVERITY_OK,
                "this instance needs %" PRId64 " to %" PRId64
                "; the pooler's limits are not checked",
                least, most);
    else
        finding(f, most > capacity ? SEVERITY_WARNING : SEVERITY_OK,
                "at full load this instance needs %" PRId64
                " connections to PostgreSQL, which has room for %" PRId64 ". It %s %" PRId64 "%s",
                most, capacity, least > capacity ? "cannot work with fewer than" : "works with",
                least, most > capacity ? ". " MORE_CONNECTIONS : "");
}

static void durability_check(struct findings *f, PGconn *pg)
{
    query_check(f, pg, &durability, session_commit_level_is_explicit(pg) ? "true" : "false");
}

static void encryption_check(struct findings *f, PGconn *pg, const struct settings *s)
{
    query_check(f, pg, &encryption, *s->encryption_key != '\0' ? "true" : "false");
}

static void queue_defaults_check(struct findings *f, PGconn *pg, const struct settings *s)
{
    struct buf own = {0};
    settings_queue_defaults(s, &own);
    buf_putc(&own, '\0');
    query_check(f, pg, &queue_defaults, own.p);
    buf_free(&own);
}

static void backup_check(struct findings *f, PGconn *pg, const struct settings *s)
{
    char fine[2 * PATH_MAX];
    const struct query_check readable = {"backup", SEVERITY_WARNING, unreadable_sql, fine};
    struct pg_tools tools;
    struct err err;
    enum pooler_mode mode;
    f->check = readable.name;
    if (!pg_environment_check(s->database_url, &err) ||
        !pg_tools_find(pg, s->run_dir, true, &tools, &err) ||
        !pooler_mode_find(pg, s, &mode, &err)) {
        finding(f, SEVERITY_WARNING, "%s", err.text);
    } else if (mode == POOLER_SHARES) {
        finding(f, SEVERITY_WARNING,
                "queen backup refuses a pooler that shares its sessions. Run it with the address "
                "of the server itself in "
                "QUEEN_DATABASE_URL.");
    } else {
        (void)snprintf(fine, sizeof fine, "queen backup can use pg_dump %d in %s",
                       tools.found[0].version, tools.found[0].directory);
        query_check(f, pg, &readable, NULL);
    }
}

void doctor_warn_at_start(PGconn *pg, const struct settings *s)
{
    struct findings f = {.quiet = true};
    encryption_check(&f, pg, s);
    durability_check(&f, pg);
    connections_check(&f, pg, s, 0);
}

void doctor_database(struct findings *f, const struct settings *s, int workers,
                     const char *older_than)
{
    struct err err;
    f->check = "database";
    PGconn *pg = ctl_connect(s, &err);
    if (pg == NULL && strstr(err.text, PG_POOL_IS_FULL) != NULL) {
        f->check = "pooler";
        finding(f, SEVERITY_ERROR, PG_POOL_IS_FULL ". Enlarge the pool, or run fewer workers.");
        return;
    }
    if (pg == NULL && pg_limit_refuses(s->database_url)) {
        f->check = "connections";
        finding(f, SEVERITY_ERROR, "PostgreSQL has no connection left. " MORE_CONNECTIONS " %s",
                err.text);
        return;
    }
    if (pg == NULL) {
        finding(f, SEVERITY_ERROR,
                "no primary answers. Start it, or correct QUEEN_DATABASE_URL. %s", err.text);
        return;
    }
    finding(f, SEVERITY_OK, "%s on %s:%s as role %s", PQdb(pg), PQhost(pg), PQport(pg), PQuser(pg));
    schema_check(f, pg);
    query_check(f, pg, &old_hosts, NULL);
    query_check(f, pg, &privileges, NULL);
    query_check(f, pg, &public_functions, NULL);
    query_check(f, pg, &table_rights, NULL);
    query_check(f, pg, &sequences, NULL);
    encryption_check(f, pg, s);
    stored_keys_check(f, pg, s);
    query_check(f, pg, &job_queues, NULL);
    queue_defaults_check(f, pg, s);
    backup_check(f, pg, s);
    query_check(f, pg, &replaced_schemas, NULL);
    durability_check(f, pg);
    connections_check(f, pg, s, workers);
    pooler_check(f, pg, s);
    unsigned errors = f->count[SEVERITY_ERROR];
    query_check(f, pg, &standbys, NULL);
    bool commits_are_stuck = f->count[SEVERITY_ERROR] > errors;
    query_check(f, pg, &transactions, older_than);
    if (!commits_are_stuck)
        doctor_commit_time(f, pg, s);
    PQfinish(pg);
}
