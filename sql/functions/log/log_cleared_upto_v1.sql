-- log_cleared_upto_v1: the last offset of a partition that is cleared, but not deleted yet.
--
-- Returns:    NULL = there is none
-- Tables:     queues, log_partitions, those of log_cursor_start_v1 (read)
-- Locks:      none
create or replace function queen.log_cleared_upto_v1(p_partition_id uuid)
returns bigint
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    return (
        select nullif(
            queen.log_cursor_start_v1(row(p.*), 'infinity', q.cleared_before), p.log_start - 1)
        from queen.log_partition_v1(p_partition_id) as p
        join queen.queues q on q.id = p.queue_id
        where q.cleared_before is not null
    );
end
$$;
