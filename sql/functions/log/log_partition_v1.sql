-- log_partition_v1: a partition's row, read without its old versions (sql/functions/log/README.md).
--
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_v1(p_id uuid)
returns setof queen.log_partitions
language sql stable
as $$
    select p.*
    from queen.log_partitions p
    where p.id = p_id
    order by p.generation desc
    limit 1;
$$;
