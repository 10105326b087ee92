-- set_aside_above_v1: a cursor's column set_aside without the offsets up to p_passed.
create or replace function queen.set_aside_above_v1(p_set_aside int8multirange, p_passed bigint)
returns int8multirange
language sql immutable
as $$
    select nullif(p_set_aside * int8multirange(int8range(p_passed, null, '()')), '{}');
$$;
