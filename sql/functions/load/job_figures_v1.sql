-- job_figures_v1: what the rows of log_jobs add to the figures of one group in a partition, or of
-- several groups together.
--
-- Parameters: aligned, for each group:
--             p_heads   the first stored offset that its cursor has not passed
--             p_floors  its jobs_floor
-- Returns:    counts of messages, so one that several groups have open counts once. All are NULL if
--             there is no such row.
--             pending            to add to the messages from the lowest head on. Cancelled ones can
--                                make it negative.
--             open               with an open row
--             running, retrying  with a row in that state
--             waiting            pending, but with nothing to deliver before a pause ends
--             ahead              with a row, from the lowest head on
--             head               the first offset from there on that has no row
--             crashing, slow     rows as of why_crash_loop_v1
--             unconsumed         rows that total_consumed counts already
--             oldest             when the first open one was pushed or replayed
--             ready_at, next_at  when the first ready row fell due, and when the first pause ends
--             active_at          the last delivery or nack
--             renewed_at         the last renewal
-- Algorithm:  reports call it for thousands of partitions, so it is inlined, and itself counts the
--             usual case of an ordered one: a few rows of one group, which wait behind every
--             cursor. Callers skip it if no cursor has a floor.
-- Tables:     log_segments, those of jobs_few_v1 and job_figures_scan_v1 (read)
-- Locks:      none
create or replace function queen.job_figures_v1(
    p_partition_id uuid, p_group_ids bigint[], p_heads bigint[], p_floors timestamptz[]
)
returns table (
    pending bigint,
    open bigint,
    running bigint,
    retrying bigint,
    waiting bigint,
    ahead bigint,
    head bigint,
    crashing bigint,
    slow bigint,
    unconsumed bigint,
    oldest timestamptz,
    ready_at timestamptz,
    next_at timestamptz,
    active_at timestamptz,
    renewed_at timestamptz
)
language sql stable
as $$
    select figures.*
    from (
        select (min(job.group_id) = max(job.group_id)
                and bool_and(
                    job.is_few and job.leased_at is null and job.due_at < 'infinity'
                    and job."offset" < all (p_heads))) is true as is_plain,
               count(*) as rows,
               count(*) filter (where not job.is_due) as retrying,
               count(job.copied_at) as copies,
               min(job."offset") filter (where job.copied_at is null) as first,
               min(job.copied_at) as copied_at,
               min(job.due_at) filter (where job.is_due) as ready_at,
               min(job.due_at) filter (where not job.is_due) as next_at,
               max(job.ended_at) as ended_at
        from (
            select consumer.group_id, stored.*, stored.due_at < clock_timestamp() as is_due
            from unnest(p_group_ids, p_floors) as consumer (group_id, floor),
                 queen.jobs_few_v1(consumer.group_id, p_partition_id, consumer.floor) as stored
        ) as job
    ) as few
    cross join lateral (
        select few.rows as pending,
               few.rows as open,
               0::bigint as running,
               few.retrying,
               few.retrying as waiting,
               0::bigint as ahead,
               (select min(group_head) from unnest(p_heads) as group_head) as head,
               0::bigint as crashing,
               0::bigint as slow,
               few.rows - few.copies as unconsumed,
               least(
                   few.copied_at,
                   (
                       select segment.created_at
                       from queen.log_head_v1(p_partition_id, few.first) as segment
                       where few.first is not null
                   )) as oldest,
               few.ready_at, few.next_at,
               few.ended_at as active_at,
               null::timestamptz as renewed_at
        where few.is_plain
        union all
        select *
        from queen.job_figures_scan_v1(p_partition_id, p_group_ids, p_heads, p_floors)
        where not few.is_plain
    ) as figures;
$$;
