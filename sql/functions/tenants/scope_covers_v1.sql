-- scope_covers_v1: the rule of scope_has_v1, for a scan of many names.
--
-- Parameters: p_claim, p_prefixes  scope_queues_v1 and its claim_prefixes_v1. As subqueries, they
--                 parse the claim once for the whole scan.
--
-- The body has no subquery, and uses each of those two once, so that PostgreSQL inlines it.
create or replace function queen.scope_covers_v1(p_stored text, p_claim jsonb, p_prefixes text[])
returns boolean
language sql stable
as $$
    select case
        when queen.name_tenant_v1(p_stored) <> queen.scope_tenant_v1() then false
        when octet_length(queen.scope_v1()) > 36
            then queen.claim_covers_v1(p_claim, p_prefixes, queen.name_plain_v1(p_stored))
        else true
    end;
$$;
