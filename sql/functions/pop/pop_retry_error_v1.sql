-- pop_retry_error_v1: the lastError of a message of retry_is_alone_v1, which the calling statement
-- has just leased. NULL for any other delivery.
--
-- Algorithm:  it is volatile, so that it sees the lease.
-- Tables:     log_consumers, those of log_queue_of_v1 (read)
-- Locks:      none
create or replace function queen.pop_retry_error_v1(p_partition_id uuid, p_group text)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_cursor queen.log_consumers;
begin
    select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    if ((v_cursor.last_error)."offset" = v_cursor.batch_end) is not true then
        return null;
    end if;
    return (
        select (v_cursor.last_error).error
        from queen.log_queue_of_v1(p_partition_id) as queue
        where queen.retry_is_alone_v1(row(queue.*), v_cursor, v_cursor.attempt_offset)
    );
end
$$;
