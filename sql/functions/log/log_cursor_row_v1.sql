-- log_cursor_row_v1: log_partition_row_v1 for a cursor.
--
-- Tables:     log_consumers (read)
-- Locks:      none
create or replace function queen.log_cursor_row_v1(p_partition_id uuid, p_group text)
returns table (place tid)
language sql stable
as $$
    select c.ctid
    from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc
    limit 1;
$$;
