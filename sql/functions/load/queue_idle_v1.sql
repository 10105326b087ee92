-- queue_idle_v1: the figures of a queue's resting partitions. Always one row.
--
-- Parameters: p_group  whose position counts; NULL = the lowest over all groups that are present
-- Algorithm:  the queue's own row has the largest sums, because it covers every partition.
--             Until a cleanup has ended, `unread` lacks the partitions that only removed groups had
--             read. Then the group that has the fewest messages outside its cursors gives an upper
--             bound, and without a group all are pending. The same goes for the partitions that
--             only absent groups have passed.
-- Tables:     log_walks, those of queue_rest_v1 and absent_groups_v1
-- Locks:      none
create or replace function queen.queue_idle_v1(p_queue_id uuid, p_group text default null)
returns table (
    partitions bigint,
    total bigint,
    pending bigint,
    partitions_pending bigint,
    completed bigint,
    dead bigint,
    consumed bigint,
    pushed bigint
)
language sql stable
as $$
    select t.partitions, t.total, t.pending, t.partitions_pending,
           greatest(t.settled - t.pending, 0), t.dead, t.consumed, t.pushed
    from (
        select max(r.partitions) as partitions,
               max(r.total) as total,
               max(r.settled) as settled,
               max(r.dead) as dead,
               max(r.consumed) as consumed,
               max(r.pushed) as pushed,
               coalesce(
                   max(r.pending) filter (where c.counts),
                   min(
                       case
                           when p_group is not null
                               then case when r.consumer_group is null then r.total end
                           when r.consumer_group is null
                               then case when w.too_few then r.total else r.unread end
                           when w.too_few and r.consumer_group <> all (absent.groups) then r.pending
                       end)) as pending,
               coalesce(
                   max(r.partitions_pending) filter (where c.counts),
                   max(
                       case
                           when p_group is null and not w.too_few then r.unread_filled
                           else r.filled
                       end)) as partitions_pending
        from queen.queue_rest_v1(p_queue_id) as r,
             (
                 select array(
                     select consumer_group
                     from queen.absent_groups_v1(p_queue_id)
                     where p_group is null and sought_at is null
                 ) as groups
                 offset 0
             ) as absent,
             lateral (
                 select case
                     when p_group is null then r.follows and r.consumer_group <> all (absent.groups)
                     else r.consumer_group = p_group
                 end as counts
             ) as c,
             lateral (
                 select absent.groups <> '{}'
                 or exists (
                     select
                     from queen.log_walks x
                     where x.queue_id = p_queue_id and x.group_id = 0
                 ) as too_few -- `unread` lacks some partitions
             ) as w
    ) as t;
$$;
