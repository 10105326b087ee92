-- feed_state_v1: the state of a tenant's feed, read without its old versions.
--
-- Tables:     feed_states (read)
-- Locks:      none
create or replace function queen.feed_state_v1(p_tenant uuid)
returns setof queen.feed_states
language sql stable
as $$
    select s.*
    from queen.feed_states s
    where s.tenant = p_tenant
    order by s.generation desc
    limit 1;
$$;
