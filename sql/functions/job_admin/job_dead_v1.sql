-- job_dead_v1: a group's dead letters that are not rewound, in a row for each partition.
--
-- Returns:    letters, and the unreadable among them
--             stored  their messages that would otherwise count as completed
--             marked  those that would count as cancelled
-- Algorithm:  as in dlq_matching_v1, the order selects the index.
-- Tables:     log_dlq, log_jobs, those of job_position_v1 (read)
-- Locks:      none
create or replace function queen.job_dead_v1(p_group queen.log_groups, p_now timestamptz)
returns table (letters bigint, unreadable bigint, stored bigint, marked bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off set enable_incremental_sort = off
as $$
#variable_conflict use_column
begin
    return query
    select l.letters, l.unreadable, s.stored, s.marked
    from (
        select d.partition_id,
               count(*) as letters,
               count(*) filter (where d.unreadable) as unreadable,
               array_agg(d."offset") as offsets
        from (
            select x.partition_id, x."offset", x.payload is null as unreadable
            from queen.log_dlq x
            where x.consumer_group = any (array[p_group.consumer_group])
              and x.queue_id = p_group.queue_id
              and x.rewound_for is null
            order by x.consumer_group, x.failed_at desc, x.sort_id
            offset 0
        ) as d
        group by d.partition_id
    ) as l
    cross join lateral queen.job_position_v1(p_group, l.partition_id, p_now) as p
    cross join lateral (
        select count(*) filter (where j.due_at is null) as stored, count(j.due_at) as marked
        from (select distinct o from unnest(l.offsets) as o) as u (off)
        left join lateral queen.job_row_v1(p_group.id, l.partition_id, u.off) as j on true
        cross join lateral queen.message_state_v1(
            u.off, p.cursor, p.committed, j, p_now, p_has_letter => true) as own
        where u.off >= p.first and own.state = 'dead'
    ) as s;
end
$$;
