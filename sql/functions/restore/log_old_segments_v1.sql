-- log_old_segments_v1: the segments with offsets from p_from to p_to whose hashes were purged.
--
-- Returns:    restored: a worker has stored the hashes again
-- Tables:     log_partitions, log_segments, log_old_txns (read)
-- Locks:      none
create or replace function queen.log_old_segments_v1(
    p_partition_id uuid, p_from bigint, p_to bigint
)
returns table (base_offset bigint, end_offset bigint, blob bytea, restored boolean)
language sql stable
as $$
    select s.*
    from (
        select least(p_to, x.txns_start - 1) as last, x.log_start
        from queen.log_partition_v1(p_partition_id) as x
        where p_from < x.txns_start
        limit 1
    ) as p
    cross join lateral (
        select o.base_offset, o.end_offset, o.blob, false
        from queen.log_old_txns o
        where o.partition_id = p_partition_id
          and o.blob is not null
          and o.end_offset >= p_from
          and o.base_offset <= least(p.last, p.log_start - 1)
          and o.base_offset >= coalesce(
              (
                  select f.base_offset
                  from queen.log_old_txns f
                  where f.partition_id = p_partition_id and f.base_offset <= p_from
                  order by f.base_offset desc
                  limit 1
              ),
              p_from)
        union all
        select l.base_offset, l.end_offset, l.blob,
               (
                   select true
                   from queen.log_old_txns o
                   where o.partition_id = p_partition_id and o.base_offset = l.base_offset
               ) is true
        from queen.log_segments l
        where l.partition_id = p_partition_id
          and l.base_offset <= p.last
          and l.base_offset >= (
              select h.base_offset from queen.log_head_v1(p_partition_id, p_from) as h
          )
        offset 0
    ) as s;
$$;
