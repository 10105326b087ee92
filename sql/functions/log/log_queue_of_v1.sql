-- log_queue_of_v1: the queue of a partition; no row if either is deleted.
--
-- Tables:     log_partitions, queues (read)
-- Locks:      none
create or replace function queen.log_queue_of_v1(p_partition_id uuid)
returns setof queen.queues
language sql stable
as $$
    select q.*
    from queen.queues q
    where q.id = (select p.queue_id from queen.log_partition_v1(p_partition_id) as p)
    limit 1;
$$;
