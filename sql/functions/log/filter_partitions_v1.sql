-- filter_partitions_v1: the partitions of hidden queues that have the copies of a partition's
-- messages.
--
-- Returns:    queue  the stored name of the hidden queue
-- Tables:     log_catalog, queues (read)
-- Locks:      none
create or replace function queen.filter_partitions_v1(p_partition_id uuid)
returns table (id uuid, queue text, consumer_group text)
language sql stable
as $$
    select copies.id, hidden.name, hidden.filter_group
    from queen.log_catalog_v1(p_partition_id) as original
    cross join lateral (
        select * from queen.queues where queues.filter_of = original.queue_id offset 0
    ) as hidden
    cross join lateral queen.log_catalog_named_v1(hidden.id, original.name) as copies;
$$;
