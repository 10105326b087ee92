-- cursor_attempt_v1: the attempt number of a delivery from p_from. It rises while deliveries start
-- at the same offset.
create or replace function queen.cursor_attempt_v1(p_cursor queen.log_consumers, p_from bigint)
returns int
language sql immutable
as $$
    select case
        when p_cursor.attempt_offset = p_from then p_cursor.attempt_count + 1
        when p_from is null then 0
        else 1
    end;
$$;
