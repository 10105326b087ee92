-- search_groups_v1: each group's state for one message that a search has found.
--
-- Parameters: p_created_at  of the message
--             p_limit       most groups
--             p_scheduled   a message that delayedProcessing holds is scheduled, not pending
-- Returns:    groups  a JSON array: those with a dead letter first, even if they were removed
--                 since, then by name
--             more    there are others
-- Tables:     log_partitions, log_dlq, log_groups, log_jobs, those of message_cursors_v1 and
--             job_due_upto_v1 (read)
-- Locks:      none
create or replace function queen.search_groups_v1(
    p_partition_id uuid,
    p_offset bigint,
    p_created_at timestamptz,
    p_limit int,
    p_scheduled boolean,
    out groups text,
    out more boolean
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_part queen.log_partitions;
    v_is_delayed boolean;
begin
    select * into v_part from queen.log_partition_v1(p_partition_id);
    v_is_delayed := p_scheduled
    and p_offset > queen.job_due_upto_v1(v_part.queue_id, p_partition_id, c_now);
    with present as materialized (
        select *
        from queen.message_cursors_v1(v_part, p_offset) as x
        order by x.stored_group
        limit p_limit + 1
    ), letters as (
        select distinct on (d.consumer_group) d.consumer_group, d.id, d.reason
        from (
            select e.consumer_group, e.id, e.reason, e.failed_at
            from queen.log_dlq e
            where e.partition_id = p_partition_id and e."offset" between p_offset and p_offset
            order by e."offset"
            limit p_limit + 1
        ) as d
        order by d.consumer_group, d.failed_at desc
    ), cursors as (
        select c.consumer_group,
               case
                   when j.due_at = 'infinity' then queen.job_state_v1(j, c_now)
                   when queen.job_state_v1(j, c_now) = 'running' then 'processing'
                   when j.attempts > 0 then 'retrying'
                   when j.attempts = 0 then 'pending'
                   when v_is_delayed and c."offset" > greatest(c.committed, (c.cursor).batch_end)
                       then 'scheduled'
                   else queen.search_group_state_v1(
                           c."offset", c.committed, c.cursor, c_now, c.is_removed,
                           p_created_at < queen.group_start_time_v1(c.group_id))
               end as state
        from present c
        left join lateral queen.job_row_v1(c.group_id, c.partition_id, c."offset") as j on true
    ), states as (
        select row_number() over (order by l.id is null, consumer_group) as n,
               case
                   when l.id is null
                       then json_build_object('name', consumer_group, 'state', c.state)
                   else json_build_object(
                           'name', consumer_group,
                           'state', 'dead_letter',
                           'dlqId', l.id,
                           'reason', l.reason)
               end as entry
        from letters l
        full join cursors c using (consumer_group)
    )
    select coalesce(
               json_strip_nulls(json_agg(s.entry order by s.n) filter (where s.n <= p_limit))::text,
               '[]'),
           count(*) > p_limit
    into groups, more
    from states s;
end
$$;
