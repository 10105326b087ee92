/* Creates and drops a migration's indexes concurrently. */
#include "ctl/migrate_indexes.h"

#include "base/logger.h"
#include "pg/pooler_mode.h"
#include "pg/sql.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CREATE_INDEX "create index "
#define DROP_INDEX   "drop index queen."
#define NAME         "%55[a-z0-9_]" /* leaves room for the suffix in PostgreSQL's 63 bytes */
#define SET_ASIDE    "_invalid"

enum {
    NAME_SIZE = 56,
    FIRST_WAIT_S = 3, /* above the default deadlock_timeout, after which autovacuum yields */
    MOST_DOUBLINGS = 10,
    PAUSE_S = 1,
};

struct index_change {
    bool creates;
    char index[NAME_SIZE];
    /* Only if it creates: */
    char table[NAME_SIZE];
    struct slice definition; /* from the index's name to the end, without the semicolon */
};

struct index_state {
    bool exists, valid;
    bool set_aside; /* an invalid index has been renamed, and is still there */
    bool in_use;    /* the table has pages, or another session has locked it */
};

/* $1: the index; $2: its table, or '' for that of the existing index. */
static const char state_sql[] =
    "select i.indexrelid is not null, i.indisvalid,"
    " to_regclass('queen.' || $1 || '" SET_ASIDE "') is not null,"
    " pg_relation_size(t.oid) > 0 or exists (select from pg_locks l where l.relation = t.oid"
    "  and l.database = (select oid from pg_database where datname = current_database())"
    "  and l.pid is distinct from pg_backend_pid())"
    " from (select) as one"
    " left join pg_index i on i.indexrelid = to_regclass('queen.' || $1)"
    " left join pg_class t"
    "  on t.oid = coalesce(i.indrelid, to_regclass('queen.' || nullif($2, '')))";
enum { STATE_EXISTS, STATE_VALID, STATE_SET_ASIDE, STATE_IN_USE };

/* A build waits for every older snapshot in the database, and for those who write to its table. */
static const char oldest_sql[] =
    "select string_agg(format('session %s (%s)', pid, concat_ws(', ', nullif(application_name, ''),"
    " 'role ' || usename)), ', ') from (select * from pg_stat_activity"
    " where datname = current_database() and pid <> pg_backend_pid() and usename is not null"
    " and (backend_xmin is not null or backend_xid is not null)"
    " order by greatest(age(backend_xmin), age(backend_xid)) desc limit 3) as oldest";

/* Skips comments and empty lines. */
static const char *statement_find(const char *text)
{
    for (;;) {
        text += strspn(text, "\n");
        if (strncmp(text, "--", 2) != 0)
            return text;
        text += strcspn(text, "\n");
    }
}

/* Reads the statement at *text, and moves on to the next. */
static bool change_read(const char **text, struct index_change *change, struct err *err)
{
    const char *start = *text, *end = strstr(start, ";\n");
    *change = (struct index_change){0};
    change->creates =
        sscanf(start, CREATE_INDEX NAME " on queen." NAME, change->index, change->table) == 2;
    if (end == NULL || (!change->creates && sscanf(start, DROP_INDEX NAME, change->index) != 1))
        return err_set(err, "only create index and drop index can run concurrently: %.60s", start);
    const char *name = start + strlen(CREATE_INDEX);
    change->definition = (struct slice){name, (size_t)(end - name)};
    *text = statement_find(end + 1);
    return true;
}

static bool state_read(PGconn *pg, const struct index_change *change, struct index_state *state,
                       struct err *err)
{
    const char *params[] = {change->index, change->table};
    PGresult *r = sql_rows(pg, state_sql, 2, params, err);
    if (r == NULL)
        return false;
    *state = (struct index_state){.exists = *PQgetvalue(r, 0, STATE_EXISTS) == 't',
                                  .valid = *PQgetvalue(r, 0, STATE_VALID) == 't',
                                  .set_aside = *PQgetvalue(r, 0, STATE_SET_ASIDE) == 't',
                                  .in_use = *PQgetvalue(r, 0, STATE_IN_USE) == 't'};
    PQclear(r);
    return true;
}

/* An index is also invalid while another host builds it. The step is then refused the lock, and
 * begins again. It must not queue for the lock, because that build would wait for it in turn. */
static bool invalid_set_aside(PGconn *pg, const struct index_change *change, struct err *err)
{
    char sql[1024];
    (void)snprintf(sql, sizeof sql,
                   "do $$ begin lock table queen.%s in share update exclusive mode nowait;"
                   " if not (select indisvalid from pg_index"
                   "  where indexrelid = 'queen.%s'::regclass) then"
                   "  alter index queen.%s rename to %s" SET_ASIDE ";"
                   " end if; end $$",
                   change->table, change->index, change->index, change->index);
    return sql_run(pg, sql, 0, NULL, err);
}

/* Another host may run the same statement first. */
static void statement_write(struct buf *sql, const struct index_change *change, const char *manner)
{
    if (change->creates)
        buf_printf(sql, CREATE_INDEX "%s if not exists %.*s", manner,
                   SLICE_ARGS(change->definition));
    else
        buf_printf(sql, "drop index %s if exists queen.%s", manner, change->index);
}

static bool change_is_done(const struct index_change *change, const struct index_state *state)
{
    return change->creates ? state->valid : !state->exists;
}

static bool change_choose(PGconn *pg, const struct index_change *change, struct buf *chosen,
                          struct err *err)
{
    struct index_state state;
    if (!state_read(pg, change, &state, err))
        return false;
    bool invalid = change->creates && state.exists && !state.valid;
    if (invalid && !state.set_aside && !invalid_set_aside(pg, change, err))
        return false;
    if (invalid || state.set_aside)
        buf_printf(chosen, "drop index concurrently if exists queen.%s" SET_ASIDE, change->index);
    else if (!change_is_done(change, &state) && state.in_use)
        statement_write(chosen, change, "concurrently");
    if (chosen->n > 0)
        buf_putc(chosen, '\0');
    return true;
}

bool indexes_choose(PGconn *pg, const char *migration, struct indexes *indexes, struct err *err)
{
    struct index_change change;
    for (const char *text = statement_find(migration); *text != '\0' && indexes->chosen.n == 0;)
        if (!change_read(&text, &change, err) || !change_choose(pg, &change, &indexes->chosen, err))
            return false;
    return true;
}

/* Outside a transaction, only settings of the session apply. A pool that shares its sessions would
 * pass them on to other clients, so there the role's own timeouts stay. */
static bool waits_limit(PGconn *pg, const struct indexes *indexes, struct err *err)
{
    enum pooler_mode mode;
    struct err unknown;
    if (!pooler_mode_find(pg, indexes->settings, &mode, &unknown) || mode == POOLER_SHARES)
        return true;
    unsigned doublings = indexes->timeouts < MOST_DOUBLINGS ? indexes->timeouts : MOST_DOUBLINGS;
    char sql[256];
    (void)snprintf(sql, sizeof sql,
                   "set statement_timeout = 0; set lock_timeout = '%us';"
                   " select set_config(name, '0', false) from pg_settings"
                   " where name = 'transaction_timeout'",
                   (unsigned)FIRST_WAIT_S << doublings);
    return sql_run(pg, sql, 0, NULL, err);
}

static bool blockers_report(PGconn *pg, struct err *err)
{
    PGresult *r = sql_rows(pg, oldest_sql, 0, NULL, err);
    if (r == NULL)
        return false;
    logger_warn("migrate",
                "an index waits for other transactions, and running hosts keep serving%s%s",
                PQgetisnull(r, 0, 0) ? "" : ". The oldest are those of ", PQgetvalue(r, 0, 0));
    PQclear(r);
    return true;
}

bool indexes_run_chosen(PGconn *pg, struct indexes *indexes, const struct locks *locks,
                        struct err *err)
{
    if (indexes->chosen.n == 0)
        return true;
    const char *sql = indexes->chosen.p;
    logger_info("migrate", "running: %.*s", (int)strcspn(sql, "(\n"), sql);
    if (waits_limit(pg, indexes, err) && sql_run(pg, sql, 0, NULL, err))
        return true;
    if (!locks->refused)
        return err_prefix(err, "an index was not changed. Run queenctl migrate again, and bypass a "
                               "transaction pooler if a timeout was the cause");
    indexes->timeouts++;
    if (!blockers_report(pg, err))
        return false;
    (void)sleep(PAUSE_S);
    return true;
}

/* Even a statement that finds nothing to do would lock the table. */
static bool change_finish(PGconn *pg, const struct index_change *change, struct err *err)
{
    struct index_state state;
    if (!state_read(pg, change, &state, err))
        return false;
    if (change_is_done(change, &state))
        return true;
    struct buf sql = {0};
    statement_write(&sql, change, "");
    buf_putc(&sql, '\0');
    bool ran = sql_run(pg, sql.p, 0, NULL, err) && state_read(pg, change, &state, err);
    buf_free(&sql);
    return ran && (change_is_done(change, &state) ||
                   err_set(err,
                           "another host's build of the index %s was interrupted: run "
                           "queenctl migrate again",
                           change->index));
}

bool indexes_finish(PGconn *pg, const char *migration, struct err *err)
{
    struct index_change change;
    for (const char *text = statement_find(migration); *text != '\0';)
        if (!change_read(&text, &change, err) || !change_finish(pg, &change, err))
            return false;
    return true;
}
