-- dlq_reason_v1: the reason that dead letters are grouped and filtered by: the first line of the error,
-- cut to 120 characters. It is never empty, because an empty filter selects everything.
create or replace function queen.dlq_reason_v1(p_error text)
returns text
language sql immutable
as $$
    select coalesce(nullif(btrim(split_part(left(p_error, 120), E'\n', 1), E' \t\r'), ''), '(no reason)');
$$;
