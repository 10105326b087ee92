-- queue_unread_v1: the messages of a queue that no consumer will get, because no group has a
-- position in their partitions.
--
-- Returns:    no row if there are none, if the queue is paused, or if a fetch has read it in the
--             last week. A fetch runs no job, so it does not count in a job queue.
--             oldest  when the first was pushed
--             ready_at  when the queue's own delays ended for it, or will end
--             is_late  it has been ready for queue_patience_v1, so its consumer is not just
--                 starting
--             Messages that an age limit has lately deleted unread still count, and are late.
-- Tables:     queue_fetches, group_losses, log_groups, those of queue_idle_v1,
--             queue_idle_oldest_v1 and partition_unread_v1 (read)
-- Locks:      none
create or replace function queen.queue_unread_v1(p_queue queen.queues)
returns table (pending bigint, oldest timestamptz, ready_at timestamptz, is_late boolean)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    if p_queue.paused
        or (select s.subscribed from queen.queue_is_subscribed_v1(p_queue.id) as s)
        or (p_queue.lease_scope is distinct from 'message'
            and p_queue.profile is distinct from 'jobs'
            and exists (
                select
                from queen.queue_fetches f
                where f.queue_id = p_queue.id and f.fetched_at > now() - interval '7 days'
            ))
    then
        return;
    end if;
    oldest := queen.queue_idle_oldest_v1(p_queue.id);
    if oldest is null
        and not exists (select from queen.log_listed_v1(p_queue.id, 0))
        and not exists (
            select
            from queen.group_losses x
            where x.queue_id = p_queue.id and x.group_id = 0
        )
    then
        return; -- it is empty, and there may be thousands of such queues
    end if;
    select sum(u.pending), min(u.oldest), bool_or(u.lost)
    into pending, oldest, is_late
    from (
        select x.messages as pending, x.oldest, true as lost
        from queen.group_losses x
        where x.queue_id = p_queue.id and x.group_id = 0
        union all
        select i.pending, queue_unread_v1.oldest, false
        from queen.queue_idle_v1(p_queue.id) as i
        where i.pending > 0
        union all
        select l.pending, l.oldest, false
        from queen.log_active_v1(p_queue.id) as a, queen.partition_unread_v1(a.id) as l
    ) as u;
    if oldest is not null then
        ready_at := oldest
            + make_interval(secs => greatest(p_queue.delayed_processing, p_queue.window_buffer));
        is_late := is_late or ready_at < clock_timestamp() - queen.queue_patience_v1(p_queue);
        return next;
    end if;
end
$$;
