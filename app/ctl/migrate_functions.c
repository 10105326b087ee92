/* Applies, replaces and drops Queen's SQL functions. */
#include "ctl/migrate_functions.h"

#include "base/buf.h"
#include "ctl/sql_files.h"
#include "pg/sql.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CANNOT_BE_REPLACED "42P13"
#define HAS_DEPENDENTS     "2BP01"

enum { RECORDED_NAME, RECORDED_CHECKSUM, RECORDED_REVISION };

/* NULL for a migration. The key is the base name, so a file can change folders without being
 * applied again. */
static const char *function_file_name(const struct sql_file *file)
{
    static const char folder[] = "functions/";
    return strncmp(file->path, folder, sizeof folder - 1) == 0 ? strrchr(file->path, '/') + 1
                                                               : NULL;
}

/* -1 if no release has applied a file of that name. */
static int recorded_row(const char *name, const PGresult *recorded)
{
    for (int row = 0; row < PQntuples(recorded); row++)
        if (strcmp(PQgetvalue(recorded, row, RECORDED_NAME), name) == 0)
            return row;
    return -1;
}

static bool file_is_changed(const struct sql_file *file, const PGresult *recorded)
{
    const char *name = function_file_name(file);
    if (name == NULL)
        return false;
    char checksum[SQL_CHECKSUM_SIZE];
    sql_file_checksum(file->text, checksum);
    int row = recorded_row(name, recorded);
    return row < 0 || strcmp(PQgetvalue(recorded, row, RECORDED_CHECKSUM), checksum) != 0;
}

/* NULL if this release lacks it. */
static const struct sql_file *file_named(const char *name)
{
    for (const struct sql_file *file = sql_files; file->path != NULL; file++) {
        const char *known = function_file_name(file);
        if (known != NULL && strcmp(known, name) == 0)
            return file;
    }
    return NULL;
}

static bool file_is_obsolete(const char *name)
{
    return file_named(name) == NULL;
}

bool functions_plan_make(PGconn *pg, struct functions_plan *plan, struct err *err)
{
    PGresult *r = sql_rows(
        pg, "select name, checksum, revision from queen.schema_functions order by revision desc", 0,
        NULL, err);
    *plan = (struct functions_plan){.recorded = r};
    if (r == NULL)
        return false;
    /* A host of an older release must not put its functions back under the others. */
    plan->newer =
        PQntuples(r) > 0 && strtol(PQgetvalue(r, 0, RECORDED_REVISION), NULL, 10) > sql_revision;
    if (plan->newer)
        return true;
    for (const struct sql_file *file = sql_files; file->path != NULL; file++)
        plan->changed += file_is_changed(file, r);
    for (int row = 0; row < PQntuples(r); row++)
        plan->obsolete += file_is_obsolete(PQgetvalue(r, row, RECORDED_NAME));
    return true;
}

void functions_plan_free(struct functions_plan *plan)
{
    PQclear(plan->recorded);
    plan->recorded = NULL;
}

/* One row for each function that has the file's name. */
static PGresult *signatures_read(PGconn *pg, const char *file_name, struct err *err)
{
    return sql_rows(pg,
                    "select format('queen.%I(%s)', proname, oidvectortypes(proargtypes))"
                    " from pg_proc where proname = left($1, -4)::name"
                    " and pronamespace = 'queen'::regnamespace order by oid",
                    1, &file_name, err);
}

static bool failed_with(const PGresult *r, const char *sqlstate)
{
    const char *found = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    return found != NULL && strcmp(found, sqlstate) == 0;
}

/* Drops Queen's function among the signatures. Never with CASCADE: dependents are a user's. */
static bool function_drop(PGconn *pg, const PGresult *signatures, struct err *err)
{
    if (PQntuples(signatures) == 0)
        return true;
    const char *signature = PQgetvalue(signatures, 0, 0);
    if (PQntuples(signatures) > 1)
        return err_set(err,
                       "this release drops a function whose name another one shares. Rename the "
                       "one that is not Queen's, then run queenctl migrate again: %s and %s",
                       signature, PQgetvalue(signatures, 1, 0));
    struct buf sql = {0};
    buf_printf(&sql, "drop function %s", signature);
    buf_putc(&sql, '\0');
    PGresult *r = PQexec(pg, sql.p);
    buf_free(&sql);
    const char *dependents = PQresultErrorField(r, PG_DIAG_MESSAGE_DETAIL);
    bool dropped = PQresultStatus(r) == PGRES_COMMAND_OK;
    if (failed_with(r, HAS_DEPENDENTS) && dependents != NULL)
        (void)err_set(err,
                      "this release drops a function that other objects use. Change or drop them, "
                      "then run queenctl migrate again: %s",
                      dependents);
    else if (!dropped)
        (void)err_set(err, "%s", PQerrorMessage(pg));
    PQclear(r);
    return dropped;
}

/* With other parameters, the file makes a second function, and calls could match both. With
 * another result, it fails. Either way the old function must go. */
static bool function_replace(PGconn *pg, const struct sql_file *file, const PGresult *old,
                             struct err *err)
{
    if (!sql_run(pg, "savepoint replace", 0, NULL, err))
        return false;
    PGresult *r = PQexec(pg, file->text);
    bool conflicts = failed_with(r, CANNOT_BE_REPLACED);
    bool done = PQresultStatus(r) == PGRES_COMMAND_OK;
    PQclear(r);
    if (conflicts) {
        done = sql_run(pg, "rollback to replace", 0, NULL, err) && function_drop(pg, old, err) &&
               sql_run(pg, file->text, 0, NULL, err);
    } else if (done) {
        PGresult *now = signatures_read(pg, function_file_name(file), err);
        done = now != NULL && (PQntuples(now) == PQntuples(old) || function_drop(pg, old, err));
        PQclear(now);
    } else {
        return err_set(err, "%s", PQerrorMessage(pg));
    }
    return done && sql_run(pg, "release replace", 0, NULL, err);
}

/* A function that has the name of a new file is a user's, and stays. */
static bool function_apply(PGconn *pg, const struct sql_file *file, const PGresult *recorded,
                           struct err *err)
{
    const char *name = function_file_name(file);
    bool done;
    if (recorded_row(name, recorded) < 0) {
        done = sql_run(pg, file->text, 0, NULL, err);
    } else {
        PGresult *old = signatures_read(pg, name, err);
        done = old != NULL && function_replace(pg, file, old, err);
        PQclear(old);
    }
    char checksum[SQL_CHECKSUM_SIZE];
    sql_file_checksum(file->text, checksum);
    char revision[16];
    (void)snprintf(revision, sizeof revision, "%d", sql_revision);
    const char *params[] = {name, checksum, revision};
    done = done && sql_run(pg,
                           "insert into queen.schema_functions (name, checksum, revision)"
                           " values ($1, $2, $3) on conflict (name) do update"
                           " set checksum = $2, revision = $3, applied_at = clock_timestamp()",
                           3, params, err);
    return done || err_prefix(err, "%s", name);
}

/* Bodies are not checked while they are created, so file order is no dependency order. */
bool functions_apply(PGconn *pg, const struct functions_plan *plan, struct err *err)
{
    bool done = sql_run(pg, "set local check_function_bodies = off", 0, NULL, err);
    for (const struct sql_file *file = sql_files; file->path != NULL && done; file++)
        if (file_is_changed(file, plan->recorded))
            done = function_apply(pg, file, plan->recorded, err);
    return done || err_prefix(err, "functions");
}

bool functions_apply_early(PGconn *pg, const char *file_name, struct err *err)
{
    const struct sql_file *file = file_named(file_name);
    return file != NULL ? sql_run(pg, file->text, 0, NULL, err)
                        : err_set(err, "this release lacks %s", file_name);
}

static bool obsolete_drop(PGconn *pg, const char *name, struct err *err)
{
    PGresult *old = signatures_read(pg, name, err);
    bool done = old != NULL && function_drop(pg, old, err) &&
                sql_run(pg, "delete from queen.schema_functions where name = $1", 1, &name, err);
    PQclear(old);
    return done;
}

bool functions_drop_obsolete(PGconn *pg, const struct functions_plan *plan, struct err *err)
{
    for (int row = 0; row < PQntuples(plan->recorded); row++) {
        const char *name = PQgetvalue(plan->recorded, row, RECORDED_NAME);
        if (file_is_obsolete(name) && !obsolete_drop(pg, name, err))
            return false;
    }
    /* A set that differs only by what it lacks must count as newer too. */
    char revision[16];
    (void)snprintf(revision, sizeof revision, "%d", sql_revision);
    const char *params[] = {revision};
    return sql_run(pg, "update queen.schema_functions set revision = $1", 1, params, err);
}
