-- scope_has_v1: whether the caller may see the queue with this stored name. Every listing filters
-- by it, most through visible_queues_v1.
--
-- The body has no subquery, so that PostgreSQL inlines it.
create or replace function queen.scope_has_v1(p_stored text)
returns boolean
language sql stable
as $$
    select queen.scope_covers_v1(
        p_stored, queen.scope_queues_v1(), queen.claim_prefixes_v1(queen.scope_queues_v1()));
$$;
