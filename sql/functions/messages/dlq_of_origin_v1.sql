-- dlq_of_origin_v1: the replayable dead letters of an original and of its copies, in all groups.
--
-- Algorithm:  the range and its order select the index log_dlq_offset. With equality and stale
--             statistics, the planner may read all dead letters of the partition.
-- Tables:     log_dlq, dlq_copies (read)
-- Locks:      none
create or replace function queen.dlq_of_origin_v1(p_partition_id uuid, p_origin bigint)
returns uuid[]
language sql stable
as $$
    select array_agg(d.id)
    from (
        select p_origin as "offset"
        union all
        select c."offset"
        from queen.dlq_copies c
        where c.partition_id = p_partition_id and c.origin = p_origin
    ) as m
    cross join lateral (
        select e.id
        from queen.log_dlq e
        where e.partition_id = p_partition_id
          and e."offset" between m."offset" and m."offset"
          and e.payload is not null
        order by e."offset"
    ) as d;
$$;
