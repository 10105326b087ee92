-- queue_is_read_in_order_v1: whether this is an ordered queue with readers that may rely on that.
--
-- Algorithm:  a push or a poll can create a deleted job queue again as an ordered one. The group of
--             a library worker that was running at that time is no such reader.
-- Tables:     queue_fetches, those of queue_readers_v1 and library_workers_of_v1 (read)
-- Locks:      none
create or replace function queen.queue_is_read_in_order_v1(p_queue queen.queues)
returns boolean
language plpgsql stable
as $$
begin
    if queen.spread_in_effect_v1(p_queue.spread, p_queue.lease_scope) <> 0 then
        return false;
    end if;
    return exists (select from queen.queue_fetches f where f.queue_id = p_queue.id)
        or exists (
            select
            from queen.queue_readers_v1(p_queue.id) as g
            where not exists (
                      select
                      from queen.library_workers_of_v1(p_queue.id, g.consumer_group) as w
                      where p_queue.unconfigured
                        and p_queue.created_at between w.started_at and w.seen_at
                  )
        );
end
$$;
