-- cursor_generation_v1: a cursor's generation after a claim that need not consume anything new.
--
-- Parameters: p_change  the claim's number from log_cursor_changes. A prime keeps claims that
--                 alternate from missing their turn.
create or replace function queen.cursor_generation_v1(p_cursor queen.log_consumers, p_change bigint)
returns bigint
language sql immutable
as $$
    select p_cursor.generation + (p_change % 31 = 0)::int;
$$;
