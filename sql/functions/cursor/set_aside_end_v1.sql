-- set_aside_end_v1: the last offset of the run of set-aside messages that includes p_offset;
-- NULL = that message is not set aside.
--
-- Algorithm:  it is strict, so a cursor without such messages costs no call.
create or replace function queen.set_aside_end_v1(p_set_aside int8multirange, p_offset bigint)
returns bigint
language plpgsql immutable strict
as $$
begin
    return (select upper(span) - 1 from unnest(p_set_aside) as span where span @> p_offset);
end
$$;
