-- group_delete_effect_v1: what a group skips and receives again in some partitions, if its cursors
-- there are deleted.
--
-- Parameters: p_restart  as group_restart_v1 returns it
-- Algorithm:  a conflating group receives only a partition's newest message, which is a repeat only
--             if it had consumed or leased it.
-- Tables:     consumer_groups_metadata, log_partitions, log_consumers, those of
--             log_cursor_start_v1, jobs_few_v1 and jobs_move_v1 (read)
-- Locks:      none
create or replace function queen.group_delete_effect_v1(
    p_group queen.log_groups,
    p_partition_ids uuid[],
    p_restart timestamptz,
    out skipped bigint,
    out redelivered bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_conflates constant boolean := (
        select queen.group_conflates_v1(m)
        from queen.consumer_groups_metadata m
        where m.queue_id = p_group.queue_id and m.consumer_group = p_group.consumer_group
    );
begin
    select coalesce(sum(m.skipped + coalesce(j.skipped, 0) - coalesce(aside.passed, 0)), 0),
           coalesce(
               sum(
                   case
                       when c_conflates
                           then (m.redelivered > 0 and s.committed >= p.last_offset
                                 or l.leased > 0 and c.batch_end >= p.last_offset)::int
                       else m.redelivered + coalesce(j.redelivered, 0) + l.leased
                           + coalesce(aside.ahead, 0)
                   end),
               0)
    into skipped, redelivered
    from unnest(p_partition_ids) as u (id)
    cross join lateral queen.log_partition_v1(u.id) as p
    left join lateral queen.log_cursor_v1(u.id, p_group.consumer_group) as c
        on c.epoch >= p_group.id
    cross join lateral (
        select coalesce(
                   c.committed,
                   queen.log_cursor_start_v1(
                       row(p.*), p_group.cursors_from, p_group.cursors_epoch)) as committed,
               queen.log_cursor_start_v1(row(p.*), p_restart) as target
        offset 0
    ) as s
    cross join lateral queen.group_move_v1(row(p.*), s.committed, s.target) as m
    cross join lateral queen.lease_messages_v1(
        row(c.*), greatest(s.target + 1, p.log_start), now()) as l (leased)
    cross join lateral (
        select queen.set_aside_count_v1(
                   c.set_aside, p_group.id, p.id, greatest(c.committed + 1, p.log_start),
                   s.target) as passed,
               queen.set_aside_count_v1(
                   c.set_aside, p_group.id, p.id,
                   greatest(c.committed + 1, p.log_start, s.target + 1), p.last_offset) as ahead
    ) as aside
    left join lateral (
        select moved.*
        from (
            -- A few open rows are counted here, because a call for each partition is costly.
            select bool_and(job.is_few and job.due_at < 'infinity') is true as suffices,
                   count(*) filter (where job.is_passed and not job.comes_again) as skipped,
                   -count(*) filter (where job.is_passed and job.comes_again) as redelivered
            from (
                select stored.*,
                       stored."offset" <= greatest(c.committed, p.log_start - 1) as is_passed,
                       stored."offset" > greatest(s.target, p.log_start - 1) as comes_again
                from queen.jobs_few_v1(p_group.id, p.id, c.jobs_floor) as stored
            ) as job
        ) as few
        cross join lateral (
            select few.skipped, few.redelivered
            where few.suffices
            union all
            select many.skipped, many.redelivered
            from queen.jobs_move_v1(row(p.*), row(c.*), p_group.id, s.target, true) as many
            where not few.suffices
        ) as moved
        where c.jobs_floor is not null
        offset 0
    ) as j on true
    where c.partition_id is not null or p_group.cursors_from is not null;
end
$$;
