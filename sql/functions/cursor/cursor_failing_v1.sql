-- cursor_failing_v1: the offset of the open message that a nack has named; NULL = there is none.
--
-- Algorithm:  a nack leaves the messages before it open, so this need not be the cursor's next one.
--             A `retry` without an error comes last, because it may only have given a batch back.
create or replace function queen.cursor_failing_v1(p_cursor queen.log_consumers)
returns bigint
language sql immutable
as $$
    select case
        when p_cursor.batch_retry_count > 0 and p_cursor.failed_offset > p_cursor.committed
            then p_cursor.failed_offset
        when (p_cursor.last_error)."offset" > p_cursor.committed then (p_cursor.last_error)."offset"
        when p_cursor.released_signal = 'retry'
            and p_cursor.released_offset > p_cursor.committed
            and (p_cursor.set_aside @> p_cursor.released_offset) is not true
            and p_cursor.attempt_count > (p_cursor.batch_end is not null)::int
            then p_cursor.released_offset
    end;
$$;
