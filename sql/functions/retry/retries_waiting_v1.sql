-- retries_waiting_v1: how many retries wait for their time, for each group of a queue that has any.
--
-- Parameters: p_group  '' = all
-- Tables:     log_groups, log_timers (read)
-- Locks:      none
create or replace function queen.retries_waiting_v1(p_queue queen.queues, p_group text)
returns table (consumer_group text, waiting bigint, next_at timestamptz)
language plpgsql stable
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
begin
    return query
    select g.consumer_group, t.waiting, t.next_at
    from queen.log_groups g
    cross join lateral (select count(*) as waiting, min(x.deliver_at) as next_at from queen.retry_timers_v1(p_queue.name, g.id) as x) as t
    where g.queue_id = p_queue.id and p_group in ('', g.consumer_group) and t.waiting > 0;
end
$$;
