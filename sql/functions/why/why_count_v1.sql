-- why_count_v1: a number, followed by the words for one or for any other number.
create or replace function queen.why_count_v1(p_count numeric, p_one text, p_other text)
returns text
language sql immutable
as $$
    select p_count::text || ' ' || case when p_count = 1 then p_one else p_other end;
$$;
