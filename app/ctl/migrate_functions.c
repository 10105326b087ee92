/* Applies, replaces and drops Queen's SQL functions. */
#include "ctl/migrate_functions.h"

#include "base/buf.h"
#include "ctl/sql_files.h"
#include "pg/revision.h"
#include "pg/sql.h"
#include "wire/json_write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

/* Gives the table of the files its present name and form (migrate_functions.h). */
static bool records_upgrade(PGconn *pg, struct err *err)
{
    return sql_run(pg,
                   "do $$ begin if to_regclass('queen.function_files') is null then"
                   " alter table queen.schema_functions rename to function_files;"
                   " alter table queen.function_files"
                   "  add column if not exists revision int not null default 0;"
                   " alter index queen.schema_functions_pkey rename to function_files_pkey;"
                   " end if; end $$",
                   0, NULL, err);
}

bool functions_plan_make(PGconn *pg, struct functions_plan *plan, struct err *err)
{
    *plan = (struct functions_plan){};
    if (!records_upgrade(pg, err))
        return false;
    PGresult *r = sql_rows(
        pg, "select name, checksum, revision from queen.function_files order by revision desc", 0,
        NULL, err);
    plan->recorded = r;
    if (r == NULL)
        return false;
    /* A host of an older release must not put its functions back under the others. */
    plan->newer =
        PQntuples(r) > 0 && strtol(PQgetvalue(r, 0, RECORDED_REVISION), NULL, 10) > revision_own;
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

#define SIGNATURES                                                                                 \
    "array(select format('queen.%I(%s)', proname, oidvectortypes(proargtypes)) from pg_proc"       \
    " where proname = left(v_name, -4)::name and pronamespace = 'queen'::regnamespace order by "   \
    "oid)"

/* The server goes through the files itself, because the step may hold every table meanwhile, and a
 * round trip for each would stop the hosts for seconds. A file without text is obsolete.
 *
 * With other parameters, a file makes a second function, and calls could match both. With another
 * result, it fails. Either way the old function must go, but never with CASCADE: dependents are a
 * user's. So is a function that has the name of a file which is not recorded yet.
 *
 * Bodies are not checked while they are created, so file order is no dependency order. An error
 * keeps its SQLSTATE, by which a step knows that it was refused a lock. */
static const char change_sql[] =
    "do $$ declare"
    " v_revision constant int := current_setting('queen.function_revision');"
    " v_name text; v_checksum text; v_text text; v_old text[]; v_conflicts boolean; v_detail text;"
    " begin"
    " set local check_function_bodies = off;"
    " for v_name, v_checksum, v_text in select *"
    "  from json_to_recordset(current_setting('queen.function_files')::json)"
    "  as f (name text, checksum text, sql text)"
    " loop"
    "  delete from queen.function_files where name = v_name;"
    "  v_old := case when found then " SIGNATURES " else '{}' end;"
    "  v_conflicts := false;"
    "  if v_text is not null then"
    "   begin execute v_text;"
    "   exception when invalid_function_definition then v_conflicts := true; end;"
    "   insert into queen.function_files (name, checksum, revision)"
    "   values (v_name, v_checksum, v_revision);"
    "  end if;"
    "  if v_old <> '{}' and (v_text is null or v_conflicts or v_old <> " SIGNATURES ") then"
    "   if cardinality(v_old) > 1 then"
    "    raise 'this release drops a function whose name another one shares. Rename the one that is"
    " not Queen''s, then run queenctl migrate again: % and %', v_old[1], v_old[2];"
    "   end if;"
    "   begin execute 'drop function ' || v_old[1];"
    "   exception when dependent_objects_still_exist then"
    "    get stacked diagnostics v_detail = pg_exception_detail;"
    "    raise 'this release drops a function that other objects use. Change or drop them, then run"
    " queenctl migrate again: %', v_detail;"
    "   end;"
    "  end if;"
    "  if v_conflicts then execute v_text; end if;"
    " end loop;"
    " exception when others or query_canceled then"
    "  get stacked diagnostics v_detail = pg_exception_detail;"
    "  raise '%', concat_ws(': ', v_name, sqlerrm, nullif(v_detail, '')) using errcode = sqlstate;"
    " end $$";

/* Adds a file to the JSON array of change_sql. text: NULL for an obsolete one. */
static void change_add(struct buf *files, const char *name, const char *text)
{
    buf_printf(files, "%s{\"name\":", files->n > 1 ? "," : "");
    json_write_string(files, slice_of(name));
    if (text != NULL) {
        char checksum[SQL_CHECKSUM_SIZE];
        sql_file_checksum(text, checksum);
        buf_printf(files, ",\"checksum\":\"%s\",\"sql\":", checksum);
        json_write_string(files, slice_of(text));
    }
    buf_putc(files, '}');
}

/* Ends the array, and frees it. */
static bool changes_send(PGconn *pg, struct buf *files, struct err *err)
{
    buf_put(files, "]", sizeof "]");
    char revision[16];
    (void)snprintf(revision, sizeof revision, "%d", revision_own);
    const char *params[] = {files->p, revision};
    /* The error's context would only name a line of change_sql. */
    PGContextVisibility context = PQsetErrorContextVisibility(pg, PQSHOW_CONTEXT_NEVER);
    bool done = sql_run(pg,
                        "select set_config('queen.function_files', $1, true) is null,"
                        " set_config('queen.function_revision', $2, true)",
                        2, params, err) &&
                sql_run(pg, change_sql, 0, NULL, err);
    (void)PQsetErrorContextVisibility(pg, context);
    buf_free(files);
    return done || err_prefix(err, "functions");
}

bool functions_apply(PGconn *pg, const struct functions_plan *plan, struct err *err)
{
    struct buf files = {0};
    buf_putc(&files, '[');
    for (const struct sql_file *file = sql_files; file->path != NULL; file++)
        if (file_is_changed(file, plan->recorded))
            change_add(&files, function_file_name(file), file->text);
    return changes_send(pg, &files, err);
}

bool functions_apply_early(PGconn *pg, const char *file_name, struct err *err)
{
    const struct sql_file *file = file_named(file_name);
    return file != NULL ? sql_run(pg, file->text, 0, NULL, err)
                        : err_set(err, "this release lacks %s", file_name);
}

bool functions_drop_row_defaults(PGconn *pg, struct err *err)
{
    static const char sql[] =
        "select distinct f.name from pg_proc p"
        " join queen.function_files f on f.name = p.proname || '.sql'"
        " join pg_class c on c.reltype = any (p.proargtypes[p.pronargs - p.pronargdefaults:])"
        " where p.pronamespace = 'queen'::regnamespace and c.relkind = 'r'";
    PGresult *r = records_upgrade(pg, err) ? sql_rows(pg, sql, 0, NULL, err) : NULL;
    if (r == NULL)
        return false;
    struct buf files = {0};
    buf_putc(&files, '[');
    for (int row = 0; row < PQntuples(r); row++)
        change_add(&files, PQgetvalue(r, row, 0), NULL);
    PQclear(r);
    return changes_send(pg, &files, err);
}

bool functions_drop_obsolete(PGconn *pg, const struct functions_plan *plan, struct err *err)
{
    struct buf files = {0};
    buf_putc(&files, '[');
    for (int row = 0; row < PQntuples(plan->recorded); row++) {
        const char *name = PQgetvalue(plan->recorded, row, RECORDED_NAME);
        if (file_is_obsolete(name))
            change_add(&files, name, NULL);
    }
    /* A set that differs only by what it lacks must count as newer too. */
    return changes_send(pg, &files, err) &&
           sql_run(pg,
                   "update queen.function_files"
                   " set revision = current_setting('queen.function_revision')::int",
                   0, NULL, err);
}
