-- erase_finds_partition_v1: whether a queue has a partition of this name, or what one has left.
--
-- Tables:     queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.erase_finds_partition_v1(p_queue text, p_partition text)
returns boolean
language sql stable
as $$
    select exists (
               select
               from queen.queues, queen.partitions_named_v1(queues.id, p_partition)
               where queues.name = p_queue
           )
        or queen.erase_dropped_ids_v1(p_queue, p_partition) <> '{}';
$$;
