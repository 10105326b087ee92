-- cursor_given_up_v1: a cursor's column given_up after a seek or a position has moved it to
-- p_committed. It loses the messages that will be delivered again.
create or replace function queen.cursor_given_up_v1(
    p_cursor queen.log_consumers, p_committed bigint
)
returns int8multirange
language sql immutable
as $$
    select nullif(
        p_cursor.given_up - int8multirange(
            int8range(least(p_committed, p_cursor.committed), p_cursor.committed, '(]')),
        '{}');
$$;
