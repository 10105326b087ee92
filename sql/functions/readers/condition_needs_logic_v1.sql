-- condition_needs_logic_v1: whether a condition has a form that a keeper of 1.1.0 cannot parse.
--
-- Parameters: p_condition  as where_write() writes it (app/where/where.h); NULL = none
-- Algorithm:  the forms are or, not, contains, an array and an empty list. Parentheses around
--             conditions are written only together with or or not.
--             Outside quotes, a step has no space or bracket and follows a dot, so it cannot be
--             taken for one of them. A quote inside a string is doubled, never escaped.
-- Tables:     none
-- Locks:      none
create or replace function queen.condition_needs_logic_v1(p_condition text)
returns boolean
language sql immutable
as $$
    select regexp_replace(coalesce(p_condition, ''), $re$'[^']*'$re$, 'text', 'g')
           ~ '(^| )(or|not|contains) |[[]|[(][)]';
$$;
