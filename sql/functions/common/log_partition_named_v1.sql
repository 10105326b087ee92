-- log_partition_named_v1: the partition of a queue by its name.
--
-- Returns:    its row, or none
-- Algorithm:  not by equality: without fresh statistics the planner may take an index that lacks the name, and
--             would read all partitions of the queue. This order has one index only.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_named_v1(p_queue_id uuid, p_name text)
returns setof queen.log_partitions
language sql stable
as $$
    select p.*
    from (select x.* from queen.log_partitions x
          where (x.queue_id, x.name) >= (p_queue_id, p_name)
          order by x.queue_id, x.name
          limit 1) as p
    where p.queue_id = p_queue_id and p.name = p_name;
$$;
