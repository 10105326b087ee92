-- suspensions_confirm_v1: records that a host has no request and no spooled push of these tenants.
--
-- Parameters: p_host, p_instance  as of metrics_rollup_v1; p_ids  of the suspensions
-- Returns:    the ids of those that the host has yet to confirm; NULL = none
-- Tables:     blocks (update)
-- Locks:      those suspensions, by tenant
create or replace function queen.suspensions_confirm_v1(p_host text, p_instance text, p_ids uuid[])
returns uuid[]
language plpgsql
as $$
declare
    c_caller constant jsonb := jsonb_build_array(p_host, p_instance);
begin
    if cardinality(p_ids) > 0 then
        perform from queen.blocks where id = any (p_ids) order by tenant for no key update;
        update queen.blocks
        set confirmed_by = array_append(confirmed_by, c_caller)
        where id = any (p_ids) and c_caller <> all (confirmed_by);
    end if;
    return (
        select array_agg(id) from queen.blocks where sub = '' and c_caller <> all (confirmed_by));
end
$$;
