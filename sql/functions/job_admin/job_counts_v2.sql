-- job_counts_v2: how many jobs a group has in each state.
--
-- Parameters: p_group  NULL = the queue has none
--             p_limit  of job_counts_cut_v1; NULL = none
--             p_held_apart  the caller counts the held jobs. For SQS and hosts of 0.7.0 they are
--                 scheduled ones.
-- Returns:    at_least  the states whose counts the limit has cut short. completed is then NULL.
-- Algorithm:  ready, running and retrying are the figures of queue_depth_v1. Whatever is stored and
--             in no other state is completed.
--             A replay whose original is gone is the only job with a row that is not stored.
-- Tables:     cancelled_timers, log_jobs, those of queue_idle_v1, partition_load_v2 and the job
--             functions called (read)
-- Locks:      none
create or replace function queen.job_counts_v2(
    p_queue_id uuid,
    p_group text,
    p_limit bigint,
    p_held_apart boolean default false,
    out scheduled bigint,
    out ready bigint,
    out running bigint,
    out retrying bigint,
    out completed bigint,
    out dead bigint,
    out cancelled bigint,
    out at_least text[]
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_name constant text := coalesce(c_group.consumer_group, '');
    c_now constant timestamptz := clock_timestamp();
    v_cut record;
    v_rows record;
    v_dead record;
begin
    select coalesce(array_agg(u.id), '{}') as ids,
           coalesce(sum(c.ready), 0) as ready,
           coalesce(sum(c.running), 0) as running,
           coalesce(sum(c.retrying), 0) as retrying,
           array_remove(
               array[
                   case when bool_or(c.ready_is_cut) then 'ready' end,
                   case when bool_or(c.retrying = p_limit) then 'retrying' end],
               null) as states
    into v_cut
    from queen.job_group_partitions_v1(c_group) as u (id),
         queen.job_counts_cut_v1(c_group, u.id, p_limit, c_now) as c
    where p_limit is not null;
    at_least := v_cut.states;

    select case when v_cut.ids = '{}' then sum(l.total - l.pending) end,
           sum(l.ready) + v_cut.ready, sum(l.processing) + v_cut.running,
           sum(l.retrying) + v_cut.retrying
    into completed, ready, running, retrying
    from (
        select coalesce(i.total, 0) as total,
               coalesce(i.pending, 0) as pending,
               coalesce(i.pending, 0) as ready,
               0 as processing,
               0 as retrying
        from queen.queue_idle_v1(p_queue_id, c_name) as i
        union all
        select p.total, p.pending, p.ready, p.processing, p.retrying
        from (
                 select x.id
                 from queen.log_active_v1(p_queue_id) as x
                 where x.id <> all (v_cut.ids)
                 offset 0
             ) as a,
             queen.partition_load_v2(a.id, c_name, false) as p
    ) as l;

    select coalesce(sum(s.cancelled), 0) as cancelled,
           coalesce(sum(g.cancelled), 0) as gone_cancelled,
           coalesce(sum(g.open), 0) as gone_open,
           coalesce(sum(r.held), 0) as held
    into v_rows
    from queen.job_group_partitions_v1(c_group) as u (id)
    cross join lateral queen.job_position_v1(c_group, u.id, c_now) as p
    cross join lateral (
        select count(*) as cancelled from queen.jobs_cancelled_v1(c_group.id, u.id, p.first)
    ) as s
    cross join lateral (
        select count(*) as held from queen.job_held_replays_v1(c_group.id, u.id, p.first)
    ) as r
    cross join lateral (
        select count(*) filter (where j.due_at = 'infinity') as cancelled,
               count(*) filter (where j.due_at < 'infinity') as open
        from queen.log_jobs j
        where j.group_id = c_group.id
          and j.partition_id = u.id
          and j."offset" < p.first
          and j.blob is not null
    ) as g;

    select coalesce(sum(d.letters), 0) as letters,
           coalesce(sum(d.stored), 0) as stored,
           coalesce(sum(d.marked), 0) as marked
    into v_dead
    from queen.job_dead_v1(c_group, c_now) as d;
    select coalesce(sum(d.jobs), 0)
    into scheduled
    from queen.jobs_delayed_v1(c_group, c_now) as d;
    ready := greatest(ready - scheduled, 0);
    scheduled := scheduled + queen.job_scheduled_v1(p_queue_id);
    if not p_held_apart then
        scheduled := scheduled
            + (
                select queen.job_held_v1(q.name, queen.flow_count_limit_v1())
                from queen.queues q
                where q.id = p_queue_id
            );
    end if;
    dead := v_dead.letters;
    completed := completed + v_rows.gone_open - v_rows.cancelled - v_dead.stored;
    cancelled := v_rows.cancelled + v_rows.gone_cancelled - v_dead.marked - v_rows.held
        + (
            select count(*)
            from queen.cancelled_timers t
            where t.queue_id = p_queue_id
        );
end
$$;
