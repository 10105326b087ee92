-- message_heads_v1: a few of the segments at which a partition's groups stand, for a search by the
-- worker.
--
-- Parameters: p_group  only this group's next message; NULL = the first stored message, and each
--                 group's next message, as far as their hashes are purged
--             p_above  only segments that start above this offset
--             p_limit  most segments; fewer when they hold 4 MB together
-- Returns:    in offset order; first: the search starts at this offset
-- Tables:     log_partitions, log_consumers, log_segments (read)
-- Locks:      none
create or replace function queen.message_heads_v1(
    p_partition_id uuid, p_group text, p_above bigint, p_limit int
)
returns table (base_offset bigint, blob bytea, first bigint)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    with cursors as (
        select least(c.committed, queen.filter_passed_v1(p.id, shown.name)) + 1 as first
        from queen.log_partition_v1(p_partition_id) as p,
             queen.log_cursors_v1(p) as c,
             queen.filter_group_v1(c.consumer_group) as shown (name)
        where shown.name = coalesce(p_group, shown.name)
    ), heads as (
        select s.base_offset, s.bytes,
               case when p_group is null then 0 else min(r.first) end as first
        from queen.log_partition_v1(queen.scope_partition_v1(p_partition_id)) as p
        cross join (
            select c.first
            from cursors c
            union
            select 0
            where p_group is null or not exists (select from cursors)
        ) as r
        cross join lateral queen.log_head_v1(p.id, r.first) as h
        cross join lateral (
            select l.base_offset, length(l.blob) as bytes
            from queen.log_segments l
            where l.partition_id = p.id
              and l.base_offset = h.base_offset
              and h.base_offset > p_above
            limit 1
        ) as s
        where p_group is not null or s.base_offset < p.txns_start
        group by s.base_offset, s.bytes
        order by s.base_offset
        limit p_limit
    )
    select t.base_offset,
           (
               select l.blob
               from queen.log_segments l
               where l.partition_id = p_partition_id and l.base_offset = t.base_offset
           ),
           t.first
    from (
        select h.*, sum(h.bytes) over (order by h.base_offset) - h.bytes as before from heads h
    ) as t
    where t.before < 4 << 20
    order by t.base_offset;
$$;
