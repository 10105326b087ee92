-- queue_rest_v1: a queue's rows of log_totals, without the partitions that are active.
--
-- Returns:    a row for the queue, whose consumer_group is NULL, and one for each group. For a
--             group:
--             follows  it has a position in every partition (cursors_from)
--             pending, partitions_pending  where it has no cursor, unless such a cursor would be at
--                 the end
-- Algorithm:  every cursor in a resting partition is at the end. So messages are pending only for a
--             group that is not subscribed, or that wants everything and is still being seeded.
--             While the queue is being cleared, resting partitions hold only cleared messages
--             (log_work_finished_v1).
-- Tables:     queues, log_totals, log_groups, log_catalog, those of log_active_v1 (read)
-- Locks:      none
create or replace function queen.queue_rest_v1(p_queue_id uuid)
returns table (
    consumer_group text,
    follows boolean,
    partitions bigint,
    all_partitions bigint,
    pending bigint,
    partitions_pending bigint,
    filled bigint,
    total bigint,
    pushed bigint,
    consumed bigint,
    dead bigint,
    settled bigint,
    unread bigint,
    unread_filled bigint,
    has_consumed boolean,
    active_at timestamptz
)
language sql stable
as $$
    with active as materialized (
        select k.group_ids,
               sum(s.partitions) as partitions,
               sum(s.filled) as filled,
               sum(s.total) as total,
               sum(s.pushed) as pushed,
               sum(s.consumed) as consumed,
               sum(s.dead) as dead,
               sum(s.settled) as settled,
               sum(s.unread) as unread,
               sum(s.unread_filled) as unread_filled
        from queen.log_active_v1(p_queue_id) as a,
             queen.log_catalog_v1(a.id) as k,
             queen.log_share_v1(row(k.*), 0, -1) as s
        where exists (select from queen.log_totals_v1(p_queue_id, 0))
        group by k.group_ids
    )
    select g.name, g.follows, r.partitions, max(r.partitions) over (),
           case when g.lacks then max(r.total) over () - r.total else 0 end,
           case when g.lacks then max(r.filled) over () - r.filled else 0 end,
           r.filled, r.total, r.pushed, r.consumed, r.dead, r.settled, r.unread, r.unread_filled,
           t.has_consumed is true, greatest(t.active_at, g.sought_at)
    from (
        select 0::bigint, null, false, false, null::timestamptz
        union all
        select x.id, x.consumer_group, x.cursors_from is not null,
               x.cursors_from is null or (x.seeding and x.cursors_from <= 'epoch'),
               x.sought_at
        from queen.log_groups x
        where x.queue_id = p_queue_id
    ) as g (id, name, follows, lacks, sought_at)
    left join lateral queen.log_totals_v1(p_queue_id, g.id) as t on true
    cross join (
        select count(*) as kept
        from queen.queues q
        where q.id = p_queue_id and q.cleared_before is null
    ) as k
    cross join lateral (
        select (coalesce(t.partitions, 0) + coalesce(sum(a.partitions), 0))::bigint as partitions,
               k.kept * (coalesce(t.filled, 0) + coalesce(sum(a.filled), 0))::bigint as filled,
               k.kept * (coalesce(t.total, 0) + coalesce(sum(a.total), 0))::bigint as total,
               (coalesce(t.pushed, 0) + coalesce(sum(a.pushed), 0))::bigint as pushed,
               (coalesce(t.consumed, 0) + coalesce(sum(a.consumed), 0))::bigint as consumed,
               (coalesce(t.dead, 0) + coalesce(sum(a.dead), 0))::bigint as dead,
               k.kept * (coalesce(t.settled, 0) + coalesce(sum(a.settled), 0))::bigint as settled,
               k.kept * (coalesce(t.unread, 0) + coalesce(sum(a.unread), 0))::bigint as unread,
               k.kept
                   * (coalesce(t.unread_filled, 0)
                          + coalesce(sum(a.unread_filled), 0))::bigint as unread_filled
        from active a
        where g.id = 0 or g.id = any (a.group_ids)
    ) as r;
$$;
