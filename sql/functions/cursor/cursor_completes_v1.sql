-- cursor_completes_v1: how many messages an ack completes that moves a cursor to p_upto.
--
-- Algorithm:  those between the cursor and its batch were deleted before their delivery.
create or replace function queen.cursor_completes_v1(p_cursor queen.log_consumers, p_upto bigint)
returns bigint
language sql immutable
as $$
    select greatest(
        p_upto - greatest(
            p_cursor.committed,
            case when p_cursor.batch_end is not null then p_cursor.attempt_offset - 1 end),
        0);
$$;
