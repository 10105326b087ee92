-- queue_spread_v1: spread_in_effect_v1 of a queue, which need not exist yet.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_spread_v1(p_queue text)
returns int
language plpgsql stable
as $$
begin
    return coalesce(
        (
            select queen.spread_in_effect_v1(q.spread, q.lease_scope)
            from queen.queues q
            where q.name = p_queue collate "default"
        ),
        queen.spread_default_v1());
end
$$;
