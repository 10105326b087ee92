-- cursor_passed_over_v1: a cursor's passed_over after one more due row has gone before its waiting
-- new messages.
--
-- Parameters: p_committed  the offset before the first of those
-- Algorithm:  every four new messages earn one due row, and every pop of new messages at least one.
--             So due rows get a fifth of the deliveries however large the batches are. At most 250
--             are earned in advance.
create or replace function queen.cursor_passed_over_v1(p_passed_over bigint, p_committed bigint)
returns bigint
language sql immutable
as $$
    select least(
        greatest(coalesce(p_passed_over, p_committed), p_committed - 1000) + 4, p_committed);
$$;
