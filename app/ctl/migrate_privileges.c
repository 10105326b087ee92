/* Sets the privileges of the functions, tables and sequences that a step of migrate has made. */
#include "ctl/migrate_privileges.h"

#include "ctl/migrate_functions.h"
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
    "do $$ declare v_function regprocedure; v_files text[]; begin"
    " if exists (select from " OPEN_BY_DEFAULT " and proname = 'outbox_renumber') then"
    "  execute format('select array_agg(name) from %s', " FUNCTION_FILES_SQL ") into v_files;"
    "  for v_function in select oid from " OPEN_BY_DEFAULT " and (proname = 'outbox_renumber'"
    "   or proname || '.sql' = any (v_files))"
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

#define RELATIONS "pg_class where relnamespace = 'queen'::regnamespace and relkind in ('r', 'S')"

static const char tables_begin_sql[] =
    "select set_config('queen.relations',"
    " jsonb_object_agg(oid, relacl::text)::text, true) is null from " RELATIONS;

/* Released migrations grant all four rights to a role that may insert. The revoke takes the excess
 * back before it commits, unless the operator's default privileges have given it. */
static const char tables_close_sql[] =
    "do $$ declare"
    " c_before constant jsonb := current_setting('queen.relations');"
    " c_table constant oid := to_regclass('queen.log_segments');"
    " c_sequence constant oid := to_regclass('queen.outbox_id_seq');"
    " v record;"
    " begin for v in"
    "  select r.oid::regclass as relation, r.relkind, w.role, privilege,"
    "   not c_before ? r.oid::text as is_new,"
    "   case r.relkind when 'S' then has_sequence_privilege(w.role, c_sequence, privilege)"
    "    else has_table_privilege(w.role, c_table, privilege) end as is_due,"
    "   r.relacl @> item and not exists ("
    "    select where (c_before ->> r.oid::text)::aclitem[] @> item"
    "    union all select from pg_default_acl where defaclobjtype = 'r'"
    "     and defaclnamespace in (0, r.relnamespace) and defaclacl @> item) as is_gained"
    "  from (" PRIVILEGES_WRITERS ") as w, (select * from " RELATIONS ") as r,"
    "   unnest(case r.relkind when 'S' then '{usage,select,update}'"
    "    else '{select,insert,update,delete}' end::text[]) as privilege,"
    "   makeaclitem(w.role, r.relowner, upper(privilege collate \"C\"), false) as item"
    "  where pg_has_role(r.relowner, 'usage')"
    " loop"
    "  if v.is_new and v.is_due then"
    "   execute format('grant %s on %s to %s', v.privilege, v.relation, v.role);"
    "  elsif v.relkind = 'r' and v.is_gained and not v.is_due then"
    "   execute format('revoke %s on %s from %s', v.privilege, v.relation, v.role);"
    "  end if;"
    " end loop; end $$";

bool privileges_begin(PGconn *pg, struct err *err)
{
    return (sql_run(pg, begin_sql, 0, NULL, err) && sql_run(pg, tables_begin_sql, 0, NULL, err)) ||
           err_prefix(err, "privileges");
}

bool privileges_close(PGconn *pg, struct err *err)
{
    return (sql_run(pg, close_sql, 0, NULL, err) && sql_run(pg, tables_close_sql, 0, NULL, err)) ||
           err_prefix(err, "privileges");
}
