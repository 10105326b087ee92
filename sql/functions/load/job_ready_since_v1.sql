-- job_ready_since_v1: since when a group's oldest ready job has waited; NULL = none is ready.
--
-- Parameters: p_group  '' = the queue has none
-- Algorithm:  a job with a row waits from its due time, and any other since it reached the log and
--             delayedProcessing ended.
--             The leased batch of an ordered cursor is running, so the search starts after it.
-- Tables:     those of cursor_lag_v1, partition_load_v2, queue_idle_v1 and queue_idle_oldest_v1
--             (read)
-- Locks:      none
create or replace function queen.job_ready_since_v1(p_queue_id uuid, p_group text)
returns timestamptz
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_delay constant interval := (
        select make_interval(secs => q.delayed_processing)
        from queen.queues q
        where q.id = p_queue_id
    );
begin
    return least(
        (
            select queen.queue_idle_oldest_v1(p_queue_id) + c_delay
            from queen.queue_idle_v1(p_queue_id, p_group) as i
            where i.pending > 0
        ),
        (
            select min(
                least(
                    c.ready_at,
                    c_delay
                        + case
                            when c.head is null
                                then (
                                    select l.oldest
                                    from queen.partition_load_v2(a.id, p_group, false) as l
                                    where l.ready > 0
                                )
                            when c.unread > n.first - c.head
                                then (
                                    select h.created_at from queen.log_head_v1(a.id, n.first) as h
                                )
                        end))
            from queen.log_active_v1(p_queue_id) as a
            left join lateral queen.cursor_lag_v1(a.id, p_group) as c on true
            cross join lateral (
                select greatest(
                    c.head,
                    case
                        when queen.lease_is_live_v1(c.cursor, c_now) then (c.cursor).batch_end + 1
                    end) as first
            ) as n
        ));
end
$$;
