-- queue_idle_oldest_v1: when the oldest stored message of a queue was pushed. It dates what
-- queue_idle_v1 calls pending.
--
-- Tables:     log_segments, those of log_filled_v1 (read)
-- Locks:      none
create or replace function queen.queue_idle_oldest_v1(p_queue_id uuid)
returns timestamptz
language plpgsql stable
set enable_sort = off
as $$
begin
    return (
        select h.created_at
        from (
                 select x.id
                 from queen.log_filled_v1() as x
                 where x.queue_id = p_queue_id and x.oldest_live_at is not null
                 order by x.oldest_live_at
                 limit 1
             ) as k,
             queen.log_head_v1(k.id, 0) as h
    );
end
$$;
