-- cursor_paused_for_v1: the offset of the message whose nack began a cursor's last pause.
create or replace function queen.cursor_paused_for_v1(p_cursor queen.log_consumers)
returns bigint
language sql immutable
as $$
    select case
        when p_cursor.released_signal = 'retry' then p_cursor.released_offset
        else p_cursor.failed_offset
    end;
$$;
