-- fetch_bounds_v1: the offsets that a partition holds: from log_start up to, but not including,
-- high.
--
-- Returns:    one row. An unknown partition of an existing queue is an empty log; an unknown queue
--             is an error. One that the cleanup has retired keeps its id and its offsets.
--             Offsets below first_offset lie in another partition (partition_meant_v1).
-- Algorithm:  offset 0 makes the queue's id a column. As a subquery, it would run at each use and
--             prevent inlining.
-- Tables:     queues, log_partitions, retired_partitions (read)
-- Locks:      none
create or replace function queen.fetch_bounds_v1(p_queue text, p_partition text)
returns table (
    partition_id uuid, log_start bigint, high bigint, error text, queue_id uuid, first_offset bigint
)
language sql stable
as $$
    select coalesce(p.id, (idle.retired).id),
           coalesce(
               k.upto + 1,
               queen.fetch_default_v1(q.id, p.first_offset, p.log_start),
               p.log_start, (idle.retired).log_start, 0),
           coalesce(p.last_offset + 1, (idle.retired).log_start, 0),
           case when q.id is null then 'UNKNOWN_TOPIC_OR_PARTITION' end,
           q.id, p.first_offset
    from (select (select x.id from queen.queues x where x.name = p_queue) offset 0) as q (id)
    left join lateral queen.log_partition_named_v1(
        q.id, queen.partition_meant_v1(q.id, p_partition)) as p on true
    cross join lateral (
        select case when p.id is null then queen.log_partition_retired_v1(q.id, p_partition) end
        offset 0
    ) as idle (retired)
    cross join queen.log_cleared_v1(q.id, p.id) as k;
$$;
