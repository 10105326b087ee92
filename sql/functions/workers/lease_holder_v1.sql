-- lease_holder_v1: the name of the consumer that took a lease of the caller's tenant, whether or
-- not that lease is live. NULL if it is unknown, as for the lease of a reading queue.
--
-- Tables:     lease_holders (read)
-- Locks:      none
create or replace function queen.lease_holder_v1(p_lease text)
returns text
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    return (
        select holder.name
        from queen.lease_holders as holder
        where holder.tenant = queen.scope_tenant_v1()
          and holder.tag = queen.lease_tag_v1(p_lease) collate "C"
    );
end
$$;
