-- queues_need_key_among_v1: which of these queues are encrypted.
--
-- Returns:    their places in p_queues, from 0
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queues_need_key_among_v1(p_queues text[])
returns setof int
language sql stable
as $$
    select u.ord::int - 1
    from unnest(p_queues) with ordinality as u (name, ord)
    where (select q.encryption_enabled from queen.queues q where q.name = u.name);
$$;
