-- scope_owns_as_v1: scope_owns_v1 for a statement that serves callers of several scopes.
--
-- Parameters: p_scope  as scope_v1 returns it
-- Tables:     those of scope_owns_v1
create or replace function queen.scope_owns_as_v1(p_scope text, p_partition_id uuid)
returns boolean
language plpgsql
as $$
declare
    v_before constant text := coalesce(queen.scope_v1(), '');
    v_owns boolean;
begin
    perform set_config('queen.scope', p_scope, true);
    v_owns := queen.scope_owns_v1(p_partition_id);
    perform set_config('queen.scope', v_before, true);
    return v_owns;
end
$$;
