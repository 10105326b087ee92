-- push_partitions_v1: finds the partition of each segment, and creates those that are missing.
--
-- Parameters: p_queues, p_partitions, p_counts  the fields of queen.segments
--             p_unlimited  whether to find p_limited
-- Returns:    p_ids, p_windows  by segment: the partition, and its dedup window in seconds
--             p_limited  the segments of queues that have maxSize in effect; NULL = none
-- Tables:     queues, log_catalog (read), those of log_provision_v1
-- Locks:      those of log_provision_v1
create or replace function queen.push_partitions_v1(
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_unlimited boolean,
    out p_ids uuid[],
    out p_windows int[],
    out p_limited int[]
)
language plpgsql
as $$
begin
    for v_try in 1 .. 2 loop
        select array_agg(p.id order by u.ord),
               array_agg(q.dedup_window_seconds order by u.ord),
               array_agg(u.ord)
                   filter (
                       where p_unlimited
                         and p_counts[u.ord] > 0
                         and q.max_size > 0)
        into p_ids, p_windows, p_limited
        from unnest(p_queues, p_partitions) with ordinality as u (queue, partition, ord)
        join queen.queues q on q.name = u.queue
        cross join lateral queen.log_catalog_named_v1(q.id, u.partition) as p;
        exit when coalesce(cardinality(p_ids), 0) = cardinality(p_queues);
        perform queen.log_provision_v1(p_queues, p_partitions);
    end loop;
end
$$;
