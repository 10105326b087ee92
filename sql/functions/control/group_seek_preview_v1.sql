-- group_seek_preview_v1: what a seek would do.
--
-- Parameters: p_group, p_queue; p_partition  '' = all; p_moment  NULL = the end
--             p_offset  of group_seek_offset_v1, which replaces p_moment
-- Returns:    the answer of a seek with dryRun, as text; NULL = no such queue or partition
-- Tables:     queues, log_catalog, log_partitions, log_segments, those of log_cursors_v1 and
--             jobs_move_v1 (read)
-- Locks:      none
create or replace function queen.group_seek_preview_v1(
    p_group text, p_queue text, p_partition text, p_moment timestamptz, p_offset bigint
)
returns text
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with moves as materialized (
        select m.skipped + coalesce(j.skipped, 0)
                   - coalesce(
                       queen.set_aside_count_v1(
                           (c.cursor).set_aside, c.group_id, p.id,
                           greatest(c.committed + 1, p.log_start), t.target),
                       0) as skipped,
               m.redelivered + coalesce(j.redelivered, 0)
                   + queen.lease_messages_v1(
                       c.cursor, greatest(t.target + 1, p.log_start), now()) as redelivered,
               greatest(queen.lease_is_live_v1(c.cursor, now())::int, j.leases) as leases,
               c.committed is null as is_new
        from queen.queues q
        cross join lateral queen.log_partition_ids_v1(q.id, nullif(p_partition, '')) as k
        cross join lateral queen.log_partition_v1(k.id) as p
        left join lateral queen.log_cursors_v1(row(p.*)) as c on c.consumer_group = p_group
        cross join lateral (
            select queen.group_seek_target_v1(row(p.*), p_moment, p_offset) as target offset 0
        ) as t
        cross join lateral queen.group_move_v1(row(p.*), coalesce(c.committed, -1), t.target) as m
        left join lateral (
            select *
            from queen.jobs_move_v1(
                row(p.*), c.cursor, c.group_id, t.target, p_moment is null and p_offset is null)
            where (c.cursor).jobs_floor is not null
            offset 0
        ) as j on true
        where q.name = p_queue and (p_group = any (q.filtered_groups)) is not true
    )
    select queen.json_extend_v1(
        json_build_object(
            'success', true,
            'dryRun', true,
            'partitions', count(*),
            'skipped', sum(m.skipped),
            'redelivered', sum(m.redelivered),
            'leases', sum(m.leases),
            'newCursors', count(*) filter (where m.is_new)),
        case when p_offset is not null then json_build_object('targetOffset', p_offset) end)::text
    from moves m
    having count(*) > 0
    union all
    select queen.filter_seek_v1(
        p_group, p_queue, nullif(p_partition, ''), p_moment, p_offset, '', p_dry_run => true)::text
    where queen.queue_serving_v1(p_queue, p_group) <> p_queue;
$$;
