-- log_partition_row_v1: how a statement that locks or updates a partition finds its row.
--
-- Returns:    its ctid, or no row. A statement that uses it may miss a row that was changed
--             meanwhile.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_row_v1(p_id uuid)
returns table (place tid)
language sql stable
as $$
    select p.ctid
    from queen.log_partitions p
    where p.id = p_id
    order by p.generation desc
    limit 1;
$$;
