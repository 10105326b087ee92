-- log_partition_row_v1: how a statement that locks or updates a partition finds its row.
--
-- Returns:    place       its ctid. A statement that uses it misses a row that was changed meanwhile.
--             generation  a statement that asks for this one or a later one follows such a change
-- Tables:     log_partitions (read)
-- Locks:      none
drop function if exists queen.log_partition_row_v1(uuid);
create function queen.log_partition_row_v1(p_id uuid)
returns table (place tid, generation bigint)
language sql stable
as $$
    select p.ctid, p.generation from queen.log_partitions p where p.id = p_id order by p.generation desc limit 1;
$$;
