-- queues_need_key_among_v1: which of these queues some host encrypts, for the drain of the spool.
--
-- Returns:    their places in p_queues, from 0
-- Tables:     system_state, queues (read)
-- Locks:      none
create or replace function queen.queues_need_key_among_v1(p_queues text[])
returns setof int
language sql stable
as $$
    select u.ord::int - 1
    from unnest(p_queues) with ordinality as u (name, ord)
    where queen.encryption_key_seen_v1()
      and (select q.encryption_enabled from queen.queues q where q.name = u.name);
$$;
