/* queenctl grant: lets a role run the broker without owning or changing the schema. */
#include "base/logger.h"
#include "ctl/ctl.h"
#include "ctl/migrate_functions.h"
#include "pg/sql.h"

#include <stdio.h>

/* Why the grant cannot be made, or NULL. $1 is the role. */
static const char obstacle_sql[] =
    "select case when r.oid is null then 'there is no such role: create it first'"
    " when n.oid is null then 'there is no schema: run queenctl migrate first'"
    " when not pg_has_role(n.nspowner, 'usage')"
    "  then format('connect as %s, the owner of the schema', n.nspowner::regrole)"
    " when pg_has_role(r.oid, n.nspowner, 'member')"
    "  then 'that role can act as the owner of the schema: use one that owns nothing' end"
    " from (select) one left join pg_roles r on r.rolname = $1"
    " left join pg_namespace n on n.nspname = 'queen'";

/* Builds the statements. The default privileges cover whatever later migrations create. */
static const char statements_sql[] =
    "select format('grant usage on schema queen to %I;', $1::text)"
    " || string_agg(format('grant %1$s on all %2$s in schema queen to %3$I;"
    "  alter default privileges for role %4$s, current_user in schema queen"
    "  grant %1$s on %2$s to %3$I;', privileges, objects, $1, nspowner::regrole), '')"
    " || format('revoke insert, update, delete on queen.schema_migrations, %s from %I',"
    "  " FUNCTION_FILES_SQL ", $1)"
    " from pg_namespace, (values ('select, insert, update, delete', 'tables'),"
    "  ('usage, select', 'sequences'), ('execute', 'routines')) kinds (privileges, objects)"
    " where nspname = 'queen'";

static bool grant_is_possible(PGconn *pg, const char *role, struct err *err)
{
    PGresult *r = sql_rows(pg, obstacle_sql, 1, &role, err);
    bool possible = r != NULL && (PQgetisnull(r, 0, 0) || err_set(err, "%s", PQgetvalue(r, 0, 0)));
    PQclear(r);
    return possible;
}

static bool grant_apply(PGconn *pg, const char *role, struct err *err)
{
    PGresult *r = sql_rows(pg, statements_sql, 1, &role, err);
    bool done = r != NULL && sql_begin(pg, err) && sql_run(pg, PQgetvalue(r, 0, 0), 0, NULL, err) &&
                sql_run(pg, "commit", 0, NULL, err);
    PQclear(r);
    return done;
}

int grant_command(const struct settings *settings, int argc, char **argv)
{
    if (argc != 2)
        return CTL_USAGE;
    struct err err;
    PGconn *pg = ctl_connect(settings, &err);
    bool done =
        pg != NULL && grant_is_possible(pg, argv[1], &err) && grant_apply(pg, argv[1], &err);
    PQfinish(pg);
    if (!done) {
        logger_error("grant", "%s", err.text);
        return CTL_FAILED;
    }
    (void)puts("the role can now run the broker, also after later migrations");
    return CTL_OK;
}
