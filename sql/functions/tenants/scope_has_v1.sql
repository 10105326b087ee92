-- scope_has_v1: whether the caller may see the queue with this stored name. Every listing filters
-- by it, most through visible_queues_v1.
--
-- The body has no subquery, so that PostgreSQL inlines it.
create or replace function queen.scope_has_v1(p_stored text)
returns boolean
language sql stable
as $$
    select case
        when queen.name_tenant_v1(p_stored) <> queen.scope_tenant_v1() then false
        when octet_length(queen.scope_v1()) > 36
            then queen.scope_claims_v1(queen.name_plain_v1(p_stored))
        else true
    end;
$$;
