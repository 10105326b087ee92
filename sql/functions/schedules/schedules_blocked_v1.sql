-- schedules_blocked_v1: the schedules that have skipped their latest tick, and whose last job still
-- waits for a consumer.
--
-- Parameters: p_queue  NULL = all; p_scoped  only those that the caller may see
-- Returns:    a row for each queue and group (schedule_holder_v1): how many it blocks, and the key
--             and last tick of the one that has waited longest
-- Algorithm:  it looks at the 200 skipping schedules whose last jobs are oldest.
-- Tables:     schedules, those of schedule_holder_v1 (read)
-- Locks:      none
create or replace function queen.schedules_blocked_v1(p_queue text, p_scoped boolean)
returns table (queue text, consumer_group text, count bigint, key text, since timestamptz)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
as $$
#variable_conflict use_column
begin
    return query
    select s.queue collate "default", h.consumer_group, count(*),
           (array_agg(s.key order by s.last_tick_at, s.key))[1] collate "default",
           min(s.last_tick_at)
    from (
        select x.queue, x.key, x.last_tick_at, x.last_job_id
        from queen.schedules x
        where x.skipped_at > x.last_tick_at
          and not x.paused
          and (p_queue is null or x.queue = p_queue)
          and x.last_job_id is not null
          and (not p_scoped or queen.scope_has_v1(x.queue))
        order by x.last_tick_at
        limit 200
    ) as s
    cross join lateral queen.schedule_holder_v1(s.last_job_id) as h
    where h.blocks
    group by s.queue, h.consumer_group;
end
$$;
