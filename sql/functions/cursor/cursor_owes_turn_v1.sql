-- cursor_owes_turn_v1: whether a cursor's next new message goes before its due rows. Never NULL.
--
-- Algorithm:  due rows go first, until they have had their share (cursor_passed_over_v1).
create or replace function queen.cursor_owes_turn_v1(p_cursor queen.log_consumers)
returns boolean
language sql immutable
as $$
    select (p_cursor.passed_over = p_cursor.committed) is true;
$$;
