-- queue_spread_v1: the option spread of a queue, which need not exist yet; 0 = none.
--
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_spread_v1(p_queue text)
returns int
language plpgsql stable
as $$
begin
    return coalesce((select coalesce(q.spread, 0) from queen.queues q where q.name = p_queue collate "default"),
                    queen.spread_default_v1());
end
$$;
