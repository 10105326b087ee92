-- log_cursor_row_v1: log_partition_row_v1 for a cursor.
--
-- Tables:     log_consumers (read)
-- Locks:      none
drop function if exists queen.log_cursor_row_v1(uuid, text);
create function queen.log_cursor_row_v1(p_partition_id uuid, p_group text)
returns table (place tid, generation bigint)
language sql stable
as $$
    select c.ctid, c.generation from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc
    limit 1;
$$;
