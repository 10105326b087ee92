-- metrics_backlog_v1: measures the backlog of queues and of consumer groups, for the scrapes of the
-- next minute.
--
-- Parameters: p_series  how many queues, and how many groups, are kept
--             p_probes  how many cursors may have their first pending segment looked up
-- Returns:    {total, omitted, series: [[queue id, group or null for the whole queue, pending, age
--             in seconds]]}.
--             omitted counts the series that have a backlog and were not kept.
-- Algorithm:  Counts are exact. A queue's count is that of the slowest group in each partition, or
--             of partition_load_v2 where a group has rows; without a group, everything retained is
--             pending.
--             The cursors that lag most are probed. The others take the age of their newest
--             message, which is a lower bound.
--             Series are kept in turn by count and by age, so one old message is not crowded out.
-- Tables:     queues, log_segments, those of groups_idle_v1, log_cursors_v1 and job_figures_v1
--             (read)
-- Locks:      none
create or replace function queen.metrics_backlog_v1(p_series int, p_probes int)
returns jsonb
language sql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
as $$
    with cursors as (
        select p.queue_id, p.id, c.consumer_group, p.last_created_at, p.last_offset,
               coalesce(j.head, w.wanted) as wanted,
               greatest(p.last_offset - w.wanted + 1, 0) + coalesce(j.pending, 0) as pending,
               j.oldest,
               j.open + j.ahead > 0 as has_rows
        from queen.queues q
        cross join lateral queen.log_active_v1(q.id) as a
        cross join lateral queen.log_partition_v1(a.id) as p
        left join lateral queen.log_cursors_v1(row(p.*)) as c on true
        cross join lateral (select greatest(c.committed + 1, p.log_start) as wanted) as w
        left join lateral (
            select *
            from queen.job_figures_v1(
                p.id, array[coalesce(c.group_id, 0)], array[w.wanted],
                array[coalesce((c.cursor).jobs_floor, 'infinity')])
            where (c.cursor).jobs_floor is not null
              or (c.group_id is null and queen.job_partition_is_v1(p.id))
            offset 0
        ) as j on true
    ), dated as materialized (
        select c.queue_id, c.id, c.consumer_group, c.pending, c.has_rows,
               least(
                   c.oldest,
                   case
                       when c.wanted > c.last_offset then null
                       when c.place > p_probes then nullif(c.last_created_at, '-infinity')
                       else (select h.created_at from queen.log_head_v1(c.id, c.wanted) as h)
                   end) as oldest
        from (select x.*, row_number() over (order by x.pending desc) as place from cursors x) as c
        union all -- the resting partitions of a queue count as one
        select q.id, null, i.consumer_group, i.pending, false,
               case when i.pending > 0 then queen.queue_idle_oldest_v1(q.id) end
        from queen.queues q
        cross join lateral (
            select null as consumer_group, x.partitions, x.pending
            from queen.queue_idle_v1(q.id) as x
            union all
            select x.consumer_group, x.cursors, x.pending
            from queen.groups_idle_v1(q.id) as x
        ) as i
        where i.partitions > 0
    ), series (queue_id, consumer_group, pending, oldest) as (
        select d.queue_id, d.consumer_group, sum(d.pending), min(d.oldest)
        from dated d
        where d.consumer_group is not null
        group by d.queue_id, d.consumer_group
        union all
        select p.queue_id, null, sum(p.pending), min(p.oldest)
        from (
            select d.queue_id,
                   min(d.oldest) as oldest,
                   case
                       when bool_or(d.has_rows) and count(*) > 1
                           then (select l.pending from queen.partition_load_v2(d.id) as l)
                       else max(d.pending)
                   end as pending
            from dated d
            group by d.queue_id, d.id
        ) as p
        group by p.queue_id
    ), ranked as (
        select s.*,
               least(
                   row_number() over (kind order by s.pending desc, s.queue_id, s.consumer_group),
                   row_number() over (kind order by s.oldest, s.queue_id, s.consumer_group)) as rank
        from series s
        window kind as (partition by s.consumer_group is null)
    ), chosen as (
        select r.*,
               row_number() over (partition by r.consumer_group is null order by r.rank, r.oldest)
                   <= p_series as kept
        from ranked r
    )
    select jsonb_build_object(
        'total', coalesce(sum(c.pending) filter (where c.consumer_group is null), 0),
        'omitted', count(*) filter (where c.pending > 0 and not c.kept),
        'series', coalesce(
            jsonb_agg(
                jsonb_build_array(
                    c.queue_id, c.consumer_group, c.pending, queen.seconds_since_v1(c.oldest)))
                filter (where c.kept),
            '[]'))
    from chosen c;
$$;
