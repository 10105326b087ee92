-- cursor_lag_v1: how far the groups of a partition are behind.
--
-- Parameters: p_group  one consumer group; NULL = all
-- Returns:    a row per cursor, as log_cursors_v1. lag: the group's pending messages; oldest: when
--             the first was pushed.
--             unread, head, head_at: those of them without a row in log_jobs, the first one, and
--             when that was pushed.
--             oldest and head_at cost a look-up when they are asked for. consumed: messages that
--             the group has retired.
--             The columns from `open` on are those of job_figures_v1, but no row is ready while the
--             first replay waits (replay_first_v1).
-- Tables:     log_partitions, log_segments, those of log_cursors_v1 and job_figures_v1 (read)
-- Locks:      none
create or replace function queen.cursor_lag_v1(p_partition_id uuid, p_group text default null)
returns table (
    partition_id uuid,
    partition text,
    consumer_group text,
    cursor queen.log_consumers,
    head bigint,
    lag bigint,
    oldest timestamptz,
    newest timestamptz,
    group_id bigint,
    unread bigint,
    head_at timestamptz,
    consumed bigint,
    open bigint,
    running bigint,
    retrying bigint,
    crashing bigint,
    ready_at timestamptz,
    next_at timestamptz,
    active_at timestamptz,
    slow bigint,
    renewed_at timestamptz
)
language sql stable
as $$
    select p.id, queen.partition_label_v1(p.name), c.consumer_group, c.cursor, n.head,
           n.stored + coalesce(j.pending, 0), least(t.head_at, j.oldest), p.last_created_at,
           c.group_id,
           greatest(n.stored - coalesce(j.ahead, 0), 0),
           t.head_at,
           greatest(coalesce((c.cursor).total_consumed, 0) - coalesce(j.unconsumed, 0), 0),
           coalesce(j.open, 0), coalesce(j.running, 0), coalesce(j.retrying, 0),
           coalesce(j.crashing, 0),
           case
               when j.ready_at is null or j.next_at is null then j.ready_at
               when (queen.replay_first_v1(p.id, c.consumer_group, (c.cursor).jobs_floor))
                   .paused_until is null
                   then j.ready_at
           end,
           j.next_at, j.active_at, coalesce(j.slow, 0), j.renewed_at
    from queen.log_partition_v1(p_partition_id) as p
    cross join lateral queen.log_cursors_v1(row(p.*)) as c
    cross join lateral (select greatest(c.committed + 1, p.log_start) as head) as w
    left join lateral (
        -- A subquery in an argument would keep the function from being inlined.
        select figures.*
        from (select w.head offset 0) as known,
             queen.job_figures_v1(
                 p.id, array[c.group_id], array[known.head], array[(c.cursor).jobs_floor]
             ) as figures
        where (c.cursor).jobs_floor is not null
        offset 0
    ) as j on true
    cross join lateral (
        select coalesce(j.head, w.head) as head,
               greatest(p.last_offset - w.head + 1, 0) - coalesce(
                   queen.set_aside_count_v1(
                       (c.cursor).set_aside, c.group_id, p.id, w.head, p.last_offset),
                   0) as stored
    ) as n
    cross join lateral (
        select case
            when p.last_offset >= n.head
                then (select h.created_at from queen.log_head_v1(p.id, n.head) as h)
        end as head_at
    ) as t
    where p_group is null or c.consumer_group = p_group
    offset 0;
$$;
