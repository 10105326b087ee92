-- log_partition_row_v1: where the visible version of a partition's row is stored.
--
-- Returns:    its ctid, or no row. A statement that updates by it may miss a row that was changed meanwhile.
-- Algorithm:  an open snapshot keeps every old version of a busy row. The index orders them by ctid, so a
--             backward scan usually finds the newest first. With "=" the planner would scan forward.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.log_partition_row_v1(p_id uuid)
returns table (place tid)
language sql stable
as $$
    select p.ctid from queen.log_partitions p where p.id between p_id and p_id order by p.id desc limit 1;
$$;
