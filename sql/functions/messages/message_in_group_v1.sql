-- message_in_group_v1: reads what message_state_v1 needs for a message of a visible partition, and
-- asks it. Always one row.
--
-- Parameters: p_group_id .. p_cursor  of log_cursors_v1; group 0 has only its id
--             p_started_at  of group_start_time_v1; p_created_at  of the message
--             The last two are as for message_state_v1.
-- Returns:    lease_expires_at  of its row's live lease, or else of the cursor's
--             "offset" .. job  where the group has the message, which for a filtered group is its
--                 copy. Without a copy, that group has no `cursor`, and `committed` tells whether
--                 it has judged the message. So it has skipped what does not match.
-- Tables:     log_jobs, those of message_copy_v1 (read)
-- Locks:      none
create or replace function queen.message_in_group_v1(
    p_partition queen.log_partitions,
    p_offset bigint,
    p_group_id bigint,
    p_group text,
    p_committed bigint,
    p_cursor queen.log_consumers,
    p_started_at timestamptz,
    p_created_at timestamptz,
    p_has_letter boolean,
    p_is_delayed boolean default false
)
returns table (
    state text,
    lease_expires_at timestamptz,
    "offset" bigint,
    committed bigint,
    cursor queen.log_consumers,
    job queen.log_jobs
)
language sql stable
as $$
    select verdict.state,
           case
               when verdict.state = 'running' and (own_row.job).due_at is not null
                   then (own_row.job).due_at
               when queen.lease_is_live_v1(stored.cursor, statement_timestamp())
                   then (stored.cursor).lease_expires_at
           end,
           stored."offset", stored.committed, stored.cursor, own_row.job
    from (
        select p_partition.id, p_offset, p_group_id, p_committed, p_cursor, p_started_at
        where queen.group_is_filter_place_v1(p_group) is not true
        union all
        select copy.partition_id, coalesce(copy."offset", p_offset), copy.group_id,
               coalesce(copy.committed, p_committed), copy.consumer, copy.started_at
        from (select) as one
        left join queen.message_copy_v1(p_partition.id, p_offset, p_group) as copy on true
        where queen.group_is_filter_place_v1(p_group)
        offset 0
    ) as stored (partition_id, "offset", group_id, committed, cursor, started_at)
    left join lateral (
        select row(job.*)::queen.log_jobs as job
        from queen.job_row_v1(stored.group_id, stored.partition_id, stored."offset") as job
        where (stored.cursor).jobs_floor is not null or stored.group_id = 0
        offset 0
    ) as own_row on true
    cross join lateral queen.message_state_v1(
        stored."offset", stored.cursor, stored.committed, own_row.job, statement_timestamp(),
        p_has_letter,
        p_is_removed => p_offset < p_partition.log_start,
        p_is_early => p_created_at < stored.started_at,
        p_is_delayed => p_is_delayed) as verdict;
$$;
