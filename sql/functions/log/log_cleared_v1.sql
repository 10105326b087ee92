-- log_cleared_v1: log_cleared_upto_v1 for statements that read many partitions. Always one row.
--
-- Algorithm:  the statement looks once for the queues that are being cleared, and normally finds
--             none.
-- Tables:     queues (read), those of log_cleared_upto_v1
-- Locks:      none
create or replace function queen.log_cleared_v1(p_queue_id uuid, p_partition_id uuid)
returns table (upto bigint)
language sql stable
as $$
    select case
        when p_queue_id = any (array(
                    select q.id from queen.queues q where q.cleared_before is not null
                ))
            then queen.log_cleared_upto_v1(p_partition_id)
    end;
$$;
