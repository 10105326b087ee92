-- queue_idle_v1: the figures of a queue's resting partitions. Always one row.
--
-- Parameters: p_group  whose position counts; NULL = the lowest over all groups
-- Algorithm:  every cursor in a resting partition is at the end, so messages are pending only where a cursor is
--             missing: for a group that is not subscribed, or that wants everything and is still being seeded.
-- Tables:     log_groups, those of queue_rest_v1 (read)
-- Locks:      none
create or replace function queen.queue_idle_v1(p_queue_id uuid, p_group text default null)
returns table (partitions bigint, total bigint, pending bigint, partitions_pending bigint, completed bigint, dead bigint,
               consumed bigint, pushed bigint)
language sql stable
as $$
    select r.partitions, r.total, n.pending, n.partitions, greatest(r.settled - n.pending, 0), r.dead, r.consumed, r.pushed
    from queen.queue_rest_v1(p_queue_id, 0) as r
    cross join lateral (
        select case when count(*) > 0 then r.total - min(coalesce(s.total, r.total))
                    when p_group is null then r.unread else r.total end as pending,
               case when count(*) > 0 then r.filled - min(coalesce(s.filled, r.filled))
                    when p_group is null then r.unread_filled else r.filled end as partitions
        from queen.log_groups g
        left join lateral (
            select x.total, x.filled from queen.queue_rest_v1(p_queue_id, g.id) as x
            where g.cursors_from is null or (g.seeding and g.cursors_from <= 'epoch')
            offset 0) as s on true
        where g.queue_id = p_queue_id and coalesce(g.consumer_group = p_group, g.cursors_from is not null)) as n;
$$;
