/* queenctl migrate: brings the schema to the state of this release. Safe to run any number of
 * times, by any number of hosts at once: every step is one transaction that takes an
 * advisory lock and then looks what is left to do. No lock outlives a transaction, so it also works
 * behind a pooler. Only concurrent changes of indexes run between steps (migrate_indexes.h). */
#include "ctl/ctl.h"

#include "base/logger.h"
#include "ctl/doctor_database.h"
#include "ctl/migrate_functions.h"
#include "ctl/migrate_hosts.h"
#include "ctl/migrate_indexes.h"
#include "ctl/migrate_locks.h"
#include "ctl/migrate_privileges.h"
#include "ctl/migrate_retries.h"
#include "ctl/migrate_steps.h"
#include "ctl/sql_files.h"
#include "pg/revision.h"
#include "pg/sql.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MIGRATIONS_MAX = 1000 };

/* The record that 1030_shut_out_1x.sql adds. It has no file. */
#define SHUT_OUT_NUMBER "2"

/* "queenctl" in ASCII. */
#define LOCK_KEY "x'717565656e63746c'::bigint"

static const char bootstrap_sql[] =
    "do $$ begin"
    " if to_regnamespace('queen') is null then create schema queen; end if;"
    " if to_regclass('queen.schema_migrations') is null then"
    "  create table queen.schema_migrations (number int primary key, name text not null,"
    "   checksum text not null, applied_at timestamptz not null default clock_timestamp());"
    " end if;"
    " if " FUNCTION_FILES_SQL " is null then"
    "  create table queen.schema_functions (name text primary key, checksum text not null,"
    "   applied_at timestamptz not null default clock_timestamp());"
    " end if;"
    " end $$";

struct migration {
    int number;
    const char *name; /* file name */
    const char *text;
    char checksum[SQL_CHECKSUM_SIZE];
    bool applied; /* by the step that is running */
};

static const char *name_below(const struct sql_file *file, const char *directory)
{
    size_t n = strlen(directory);
    return strncmp(file->path, directory, n) == 0 ? file->path + n : NULL;
}

static int migration_compare(const void *a, const void *b)
{
    const struct migration *x = a, *y = b;
    return x->number < y->number ? -1 : x->number > y->number;
}

/* The migrations compiled in, in number order. */
static bool migrations_known(struct migration *out, size_t *count, struct err *err)
{
    *count = 0;
    for (const struct sql_file *f = sql_files; f->path != NULL; f++) {
        const char *name = name_below(f, "migrations/");
        if (name == NULL)
            continue;
        char *end;
        errno = 0;
        long number = strtol(name, &end, 10);
        if (errno != 0 || end == name || number < 1 || number > 999999 || *count == MIGRATIONS_MAX)
            return err_set(err, "migration %s has no number from 1 to 999999", name);
        struct migration *m = &out[(*count)++];
        *m = (struct migration){.number = (int)number, .name = name, .text = f->text};
        sql_file_checksum(f->text, m->checksum);
    }
    qsort(out, *count, sizeof *out, migration_compare);
    for (size_t i = 1; i < *count; i++)
        if (out[i].number == out[i - 1].number)
            return err_set(err, "%s and %s have the same number", out[i - 1].name, out[i].name);
    return true;
}

static const struct migration *migration_find(const struct migration *known, size_t count,
                                              int number)
{
    for (size_t i = 0; i < count; i++)
        if (known[i].number == number)
            return &known[i];
    return NULL;
}

/* Marks what the database has (text = NULL: nothing left to do) and finds out whether the database
 * is ahead of this release. */
static bool migrations_compare(PGconn *pg, struct migration *known, size_t count, bool *ahead,
                               struct err *err)
{
    PGresult *r = sql_rows(pg,
                           "select number, name, checksum from queen.schema_migrations"
                           " where number <> " SHUT_OUT_NUMBER " order by number",
                           0, NULL, err);
    if (r == NULL)
        return false;
    int newest = count > 0 ? known[count - 1].number : 0;
    bool fits = true;
    *ahead = false;
    for (int row = 0; row < PQntuples(r) && fits; row++) {
        int number = atoi(PQgetvalue(r, row, 0));
        const char *name = PQgetvalue(r, row, 1), *checksum = PQgetvalue(r, row, 2);
        struct migration *m = (struct migration *)migration_find(known, count, number);
        if (m == NULL && number > newest)
            *ahead = true;
        else if (m == NULL)
            fits = err_set(err, "the database has migration %s, which this release does not know",
                           name);
        else if (strcmp(m->checksum, checksum) != 0)
            fits = err_set(err,
                           "migration %s was changed after it had been applied (as %s): undo the "
                           "change and write a new migration",
                           m->name, name);
        else
            m->text = NULL;
    }
    PQclear(r);
    return fits;
}

/* The functions before such a migration would do wrong on its tables. */
#define WITH_FUNCTIONS "-- commits with the functions\n"
/* Such a migration drops what the functions before it use. */
#define AFTER_FUNCTIONS "-- follows the functions\n"
/* Such a migration has only the statements that migrate_indexes.h describes. */
#define CONCURRENTLY "-- changes indexes concurrently\n"

static bool migration_is_marked(const struct migration *m, const char *mark)
{
    return strstr(m->text, mark) != NULL;
}

static bool migration_apply(PGconn *pg, struct migration *m, struct err *err)
{
    m->applied = true;
    char number[16];
    (void)snprintf(number, sizeof number, "%d", m->number);
    const char *params[] = {number, m->name, m->checksum};
    bool done = (migration_is_marked(m, CONCURRENTLY) ? indexes_finish(pg, m->text, err)
                                                      : sql_run(pg, m->text, 0, NULL, err)) &&
                sql_run(pg,
                        "insert into queen.schema_migrations (number, name, checksum)"
                        " values ($1, $2, $3)",
                        3, params, err);
    return done || err_prefix(err, "%s", m->name);
}

/* READ COMMITTED: the statements after the lock must see what its last holder committed. */
static bool step_begin(PGconn *pg, struct err *err)
{
    if (!sql_begin(pg, err))
        return false;
    return sql_run(pg,
                   "set local client_min_messages = warning; set local lock_timeout = '2min';"
                   " select pg_advisory_xact_lock(" LOCK_KEY ")",
                   0, NULL, err) ||
           err_prefix(err, "another migrate is at work");
}

/* Queen MQ's own server uses a schema of the same name. Ours is empty or records a migration. */
static bool schema_is_ours(PGconn *pg, struct err *err)
{
    int64_t columns, migrations = 0;
    if (!sql_number(pg,
                    "select count(*) from pg_attribute where attname in ('number', 'checksum')"
                    " and attrelid = to_regclass('queen.schema_migrations')",
                    &columns, err))
        return false;
    bool bootstrapped = columns == 2;
    if (bootstrapped &&
        !sql_number(pg, "select count(*) from queen.schema_migrations", &migrations, err))
        return false;
    if (migrations > 0)
        return true;
    const char *own_tables =
        bootstrapped ? "{schema_migrations,schema_functions,function_files}" : "{}";
    PGresult *r =
        sql_rows(pg,
                 "select relname from pg_class where relkind <> 'i' and relname <> all ($1)"
                 " and relnamespace = to_regnamespace('queen') union all select proname"
                 " from pg_proc where pronamespace = to_regnamespace('queen') limit 1",
                 1, &own_tables, err);
    if (r == NULL)
        return false;
    bool ours = PQntuples(r) == 0 ||
                err_set(err,
                        "the schema queen belongs to another program, such as Queen MQ's own "
                        "server (it contains %s). Nothing was changed. Create a separate database "
                        "and name it in QUEEN_DATABASE_URL",
                        PQgetvalue(r, 0, 0));
    PQclear(r);
    return ours;
}

/* Texts are stored in the database's encoding, and names may be any. */
static bool encoding_check(PGconn *pg, struct err *err)
{
    const char *encoding = PQparameterStatus(pg, "server_encoding");
    if (encoding == NULL || strcmp(encoding, "UTF8") == 0 || strcmp(encoding, "SQL_ASCII") == 0)
        return true;
    return err_set(err, "the database's encoding is %s: UTF8 is needed", encoding);
}

struct progress {
    struct migration known[MIGRATIONS_MAX];
    size_t count;
    bool finished;      /* the step found nothing left to do */
    bool shuts_out;     /* the database serves hosts that this release's schema does not */
    bool hosts_checked; /* before the first change */
    size_t functions;   /* files applied */
    bool ahead;         /* the database has migrations of a newer release */
    bool newer;         /* it has functions of a newer release */
    struct locks locks;
    struct indexes indexes;
    struct buf warnings; /* the server's in this step, each ended by a NUL */
};

/* A warning tells of a change, so it is logged only after the commit. */
static void warning_keep(void *progress, const PGresult *r)
{
    struct progress *p = progress;
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    if (text != NULL)
        buf_put(&p->warnings, text, strlen(text) + 1);
}

static void warnings_log(const struct buf *warnings)
{
    for (size_t at = 0; at < warnings->n; at += strlen(warnings->p + at) + 1)
        logger_event(LOGGER_WARN, "migrate", warnings->p + at, NULL, 0); /* each is its own kind */
}

/* The first missing migration before or after the functions, or NULL. */
static struct migration *migration_next(struct progress *p, bool after_functions)
{
    for (struct migration *m = p->known; m < p->known + p->count; m++)
        if (m->text != NULL && !m->applied &&
            migration_is_marked(m, AFTER_FUNCTIONS) == after_functions)
            return m;
    return NULL;
}

/* A missing step's error replaces that of the hosts, which deploy/upgrade.sh would answer by
 * stopping this one. */
static bool change_is_allowed(PGconn *pg, struct progress *p, struct err *err)
{
    if (p->hosts_checked || !p->shuts_out)
        return true;
    bool is_alone = hosts_check_revisions(pg, true, err);
    if (PQtransactionStatus(pg) != PQTRANS_INTRANS)
        return false;
    p->hosts_checked = migrate_steps_check(pg, p->indexes.settings, !is_alone, err) && is_alone;
    return p->hosts_checked;
}

/* Chooses a concurrent statement of the missing migrations from first to last that are on the same
 * side of the functions. With one, the step ends and applies nothing. */
static bool step_choose_index(PGconn *pg, struct progress *p, const struct migration *first,
                              const struct migration *last, struct err *err)
{
    bool after_functions = migration_is_marked(first, AFTER_FUNCTIONS);
    for (const struct migration *m = first; m <= last; m++)
        if (m->text != NULL && migration_is_marked(m, CONCURRENTLY) &&
            migration_is_marked(m, AFTER_FUNCTIONS) == after_functions &&
            !indexes_choose(pg, m->text, &p->indexes, err))
            return err_prefix(err, "%s", m->name);
    return true;
}

/* A call that began before the functions were replaced still runs their old text, and would fail
 * if what that text names were dropped. A call that takes over 10 s is not waited for. */
static bool running_calls_await(PGconn *pg, struct err *err)
{
    return sql_run(pg,
                   "do $$ declare calls text[] := array(select l.virtualxid"
                   "  from pg_locks l join pg_stat_activity a using (pid)"
                   "  where l.locktype = 'virtualxid' and l.granted"
                   "  and a.datname = current_database() and a.application_name like 'queen-%');"
                   " begin for i in 1 .. 500 loop"
                   "  exit when not exists (select from pg_locks where virtualxid = any (calls));"
                   "  perform pg_sleep(0.02);"
                   " end loop; end $$",
                   0, NULL, err);
}

/* All changed functions in one transaction: running processes see the old set or the new one.
 * Later steps drop what only the old set used. */
static bool step_functions(PGconn *pg, struct progress *p, const struct functions_plan *plan,
                           bool migrated, struct err *err)
{
    p->newer = plan->newer;
    p->functions += plan->changed;
    /* An old host may have connected while earlier steps ran or waited. */
    if (plan->changed > 0)
        return change_is_allowed(pg, p, err) && functions_apply(pg, plan, err) &&
               (!p->shuts_out || hosts_check_revisions(pg, false, err));
    if (migrated)
        return true;
    bool converted;
    if (!retries_convert(pg, &converted, err))
        return false;
    if (converted)
        return true;
    struct migration *m = plan->newer ? NULL : migration_next(p, true);
    p->finished = m == NULL && plan->obsolete == 0;
    if (p->finished)
        return true;
    if (!change_is_allowed(pg, p, err) || !running_calls_await(pg, err))
        return false;
    if (m == NULL)
        return functions_drop_obsolete(pg, plan, err);
    return step_choose_index(pg, p, m, m, err) &&
           (p->indexes.chosen.n > 0 || migration_apply(pg, m, err));
}

/* Applies the first missing migration or, when there is none, the functions. A migration that needs
 * the functions is followed by the later ones and the functions in the same step. So is the newest
 * migration, because /health takes it as proof that the functions are there. */
static bool step_change(PGconn *pg, struct progress *p, struct err *err)
{
    struct migration *first = migration_next(p, false);
    bool with_functions = first != NULL && migration_is_marked(first, WITH_FUNCTIONS);
    const struct migration *last = with_functions ? &p->known[p->count - 1] : first;
    if (first != NULL &&
        (!change_is_allowed(pg, p, err) || !step_choose_index(pg, p, first, last, err)))
        return false;
    if (p->indexes.chosen.n > 0)
        return true;
    /* Released migrations of this kind cancel any statement that holds a table they still need. */
    if (with_functions && !locks_take_all(pg, err))
        return false;
    if (with_functions && !functions_drop_row_defaults(pg, err))
        return false;
    for (struct migration *m = first; m != NULL; m = migration_next(p, false)) {
        if (!migration_apply(pg, m, err))
            return false;
        if (!with_functions && m != &p->known[p->count - 1])
            return true;
    }
    struct functions_plan plan;
    bool done =
        functions_plan_make(pg, &plan, err) && step_functions(pg, p, &plan, first != NULL, err);
    functions_plan_free(&plan);
    const struct migration *rows = migration_find(p->known, p->count, RETRIES_MIGRATION);
    return done && (rows == NULL || !rows->applied || retries_withdraw(pg, err));
}

/* Fails if this host is too old for the database. */
static bool revisions_compare(PGconn *pg, struct progress *p, struct err *err)
{
    int64_t served, exists;
    if (!sql_number(pg, "select " REVISION_SERVED_SQL, &served, err) ||
        !sql_number(pg, "select count(*) from pg_tables where schemaname = 'queen'", &exists, err))
        return false;
    p->shuts_out = exists > 0 && served < revision_oldest;
    return revision_check((int)served, err);
}

static bool step_apply(PGconn *pg, struct progress *p, struct err *err)
{
    if (!schema_is_ours(pg, err) || !sql_run(pg, bootstrap_sql, 0, NULL, err) ||
        !migrations_compare(pg, p->known, p->count, &p->ahead, err))
        return false;
    p->finished = p->ahead;
    return p->ahead || (privileges_begin(pg, err) && migrate_steps_prepare(pg, err) &&
                        step_change(pg, p, err) && privileges_close(pg, err));
}

/* A failed step leaves nothing behind. One that is refused a lock begins again. */
static bool step_run(PGconn *pg, struct progress *p, struct err *err)
{
    size_t functions = p->functions;
    while (step_begin(pg, err)) {
        for (struct migration *m = p->known; m < p->known + p->count; m++)
            m->applied = false;
        p->functions = functions;
        buf_clear(&p->warnings);
        buf_clear(&p->indexes.chosen);
        if (locks_limit(pg, &p->locks, err) && step_apply(pg, p, err) &&
            sql_run(pg, "commit", 0, NULL, err) &&
            indexes_run_chosen(pg, &p->indexes, &p->locks, err))
            return true;
        if (!p->locks.refused || !locks_give_way(pg, &p->locks, err))
            break;
    }
    int64_t restricted;
    if (sql_number(pg,
                   "rollback; select count(*) from pg_namespace where nspname = 'queen'"
                   " and not has_schema_privilege(oid, 'create')",
                   &restricted, NULL) &&
        restricted > 0)
        return err_prefix(err,
                          "role %s cannot change the schema queen (run queenctl migrate as its "
                          "owner, or use a separate database if another program owns it)",
                          PQuser(pg));
    return false;
}

/* For a role that was set up without queenctl grant, and so cannot repair them. */
static bool sequences_check(PGconn *pg, struct err *err)
{
    logger_warn("migrate",
                "role %s lacks some of Queen's functions. Run queenctl grant %s as the "
                "owner of the schema",
                PQuser(pg), PQuser(pg));
    PGresult *r = sql_rows(pg, "select sequence from queen.sequences_behind_v1()", 0, NULL, err);
    if (r == NULL)
        return err_prefix(err, "cannot check the sequences");
    bool fine = PQntuples(r) == 0 ||
                err_set(err,
                        "the sequence %s is behind the stored data: run queenctl migrate as "
                        "the owner of the schema",
                        PQgetvalue(r, 0, 0));
    PQclear(r);
    return fine;
}

/* A move by logical replication leaves the sequences behind. */
static bool sequences_repair(PGconn *pg, struct err *err)
{
    static const char sql[] = "select format('queen.%s from %s to %s', relname, reached, needed)"
                              " from queen.sequences_repair_v1() join pg_class on oid = sequence";
    int64_t allowed;
    if (!step_begin(pg, err) ||
        !sql_number(pg,
                    "select has_function_privilege('queen.sequences_repair_v1()', 'execute')::int",
                    &allowed, err))
        return err_prefix(err, "cannot check the sequences");
    if (allowed == 0)
        return sequences_check(pg, err) && sql_run(pg, "commit", 0, NULL, err);
    PGresult *r = sql_rows(pg, sql, 0, NULL, err);
    for (int row = 0; r != NULL && row < PQntuples(r); row++)
        logger_warn("migrate", "raised the sequence %s, because it was behind the stored data",
                    PQgetvalue(r, row, 0));
    bool done = r != NULL && sql_run(pg, "commit", 0, NULL, err);
    PQclear(r);
    return done || err_prefix(err, "cannot check the sequences");
}

static bool migrate_all(PGconn *pg, const struct settings *settings, bool allow_newer,
                        struct err *err)
{
    static struct progress p;
    p.indexes.settings = settings;
    size_t migrated = 0;
    bool schema_is_new = false; /* then the summary says enough */
    if (!migrations_known(p.known, &p.count, err) || !revisions_compare(pg, &p, err) ||
        !locks_watch(pg, &p.locks, err))
        return false;
    do {
        PQnoticeReceiver usual = PQsetNoticeReceiver(pg, warning_keep, &p);
        bool done = step_run(pg, &p, err);
        (void)PQsetNoticeReceiver(pg, usual, NULL);
        if (done)
            warnings_log(&p.warnings);
        buf_free(&p.warnings);
        buf_free(&p.indexes.chosen);
        locks_reset(&p.locks);
        if (!done)
            return false;
        schema_is_new |= p.known[0].applied;
        for (struct migration *m = p.known; m < p.known + p.count; m++) {
            if (m->applied && !schema_is_new)
                logger_info("migrate", "applied %s", m->name);
            migrated += m->applied;
        }
    } while (!p.finished);
    if (p.ahead && !allow_newer)
        return err_set(err, "the database belongs to a newer release (--allow-newer leaves it as "
                            "it is)");
    if (!sequences_repair(pg, err))
        return false;
    if (p.ahead) {
        (void)printf("the database belongs to a newer release: left as it is\n");
        return true;
    }
    (void)printf("schema %d: %zu migrations and %zu function files applied%s\n",
                 p.count > 0 ? p.known[p.count - 1].number : 0, migrated, p.functions,
                 p.newer ? "; the functions there belong to a newer release" : "");
    return true;
}

int migrate_run(const struct settings *settings, bool allow_newer)
{
    struct err err;
    PGconn *pg = ctl_connect_patiently(settings, &err);
    bool done =
        pg != NULL && encoding_check(pg, &err) && migrate_all(pg, settings, allow_newer, &err);
    if (done)
        doctor_warn_at_start(pg, settings);
    PQfinish(pg);
    if (!done)
        logger_error("migrate", "%s", err.text);
    return done ? CTL_OK : CTL_FAILED;
}
