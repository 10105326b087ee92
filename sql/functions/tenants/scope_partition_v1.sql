-- scope_partition_v1: the ownership check for a partition id from a client.
--
-- Returns:    the id, or the nil UUID for a foreign partition. No partition has that id, so the
--             rest of the statement treats a foreign partition exactly like a missing one. A caller
--             without a scope is the default tenant.
-- Tables:     those of scope_owns_v1
create or replace function queen.scope_partition_v1(p_partition_id uuid)
returns uuid
language sql stable
as $$
    select case
        when queen.scope_owns_v1(p_partition_id) then p_partition_id
        else '00000000-0000-0000-0000-000000000000'
    end;
$$;
