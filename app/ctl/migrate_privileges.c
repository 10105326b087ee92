/* Revokes PUBLIC's default right to call security definer functions. */
#include "ctl/migrate_privileges.h"

#include "pg/sql.h"

#define DEFINERS "pg_proc where pronamespace = 'queen'::regnamespace and prosecdef"

/* PUBLIC's default entry comes first in the list of privileges, also beside those of ALTER DEFAULT
 * PRIVILEGES. A GRANT after a REVOKE comes last, as when a migration hands on an operator's. */
#define OPEN_BY_DEFAULT                                                                            \
    DEFINERS " and pg_has_role(proowner, 'usage')"                                                 \
             " and (proacl is null or starts_with(proacl[1]::text, '='))"

/* A dump does not tell the default from an operator's grant to PUBLIC. But the trigger function
 * outbox_renumber needs no grant, so it is open only if the dump had no privileges at all, or
 * PUBLIC was granted every function. Migration 0540 hands the broker's own functions to its roles.
 */
static const char begin_sql[] =
    "do $$ declare v_function regprocedure; begin"
    " if exists (select from " OPEN_BY_DEFAULT " and proname = 'outbox_renumber') then"
    "  for v_function in select oid from " OPEN_BY_DEFAULT " and (proname = 'outbox_renumber'"
    "   or proname || '.sql' in (select name from queen.schema_functions))"
    "   and (proname not in ('safe_time_mark_raise_v1', 'sequences_repair_v1')"
    "    or exists (select from queen.schema_migrations where number = 540)) order by proname"
    "  loop"
    "   execute format('revoke execute on function %s from public', v_function);"
    "   raise warning 'revoked the right of PUBLIC to call %, because PUBLIC could call every"
    " function, as after a restore of the schema without its privileges. For a role that needs it,"
    " run: grant execute on function % to ROLE',"
    "    v_function::oid::regproc, v_function::oid::regproc;"
    "  end loop;"
    " end if;"
    " perform set_config('queen.definers', array(select oid from " DEFINERS ")::text, true);"
    " end $$";

static const char close_sql[] =
    "do $$ declare v_function regprocedure; begin"
    " for v_function in select oid from " OPEN_BY_DEFAULT
    "  and oid <> all (current_setting('queen.definers')::oid[])"
    " loop"
    "  execute format('revoke execute on function %s from public', v_function);"
    " end loop; end $$";

bool privileges_begin(PGconn *pg, struct err *err)
{
    return sql_run(pg, begin_sql, 0, NULL, err) || err_prefix(err, "privileges");
}

bool privileges_close(PGconn *pg, struct err *err)
{
    return sql_run(pg, close_sql, 0, NULL, err) || err_prefix(err, "privileges");
}
