-- offsets_between_v1: the offsets from p_low to p_high, inclusive. It is empty if either is NULL.
create or replace function queen.offsets_between_v1(p_low bigint, p_high bigint)
returns int8multirange
language sql immutable
as $$
    select case
        when p_low <= p_high then int8multirange(int8range(p_low, p_high, '[]'))
        else '{}'
    end;
$$;
