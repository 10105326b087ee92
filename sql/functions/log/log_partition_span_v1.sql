-- log_partition_span_v1: the columns of log_partition_v1 that a short claim needs.
--
-- Algorithm:  each call of a statement sets up all columns of a subquery, also the unused ones.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_span_v1(p_id uuid)
returns table (
    queue_id uuid, name text, log_start bigint, last_offset bigint, last_created_at timestamptz
)
language sql stable
as $$
    select p.queue_id, p.name, p.log_start, p.last_offset, p.last_created_at
    from queen.log_partitions p
    where p.id = p_id
    order by p.generation desc
    limit 1;
$$;
