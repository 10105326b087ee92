-- filter_run_below_v1: the highest offset of the source, up to p_high, below an unbroken run of
-- messages that all have their copies in p_copies. It is p_high if that has none there.
--
-- Algorithm:  a binary search. A run is unbroken if it is as long in the source as in the copies.
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.filter_run_below_v1(
    p_copies_id uuid, p_copies int8multirange, p_high bigint
)
returns bigint
language plpgsql stable strict
as $$
declare
    c_last constant bigint := queen.filter_offset_v1(p_copies_id, p_high + 1) - 1;
    v_shortest bigint := 0;
    v_longest bigint;
    v_length bigint;
begin
    select c_last - greatest(lower(span), part.log_start) + 1
    into v_longest
    from unnest(p_copies) as span, queen.log_partition_v1(p_copies_id) as part
    where span @> c_last;
    while v_shortest < v_longest loop
        v_length := (v_shortest + v_longest + 1) / 2;
        if queen.filter_origin_v1(p_copies_id, c_last - v_length + 1) = p_high - v_length + 1 then
            v_shortest := v_length;
        else
            v_longest := v_length - 1;
        end if;
    end loop;
    return p_high - v_shortest;
end
$$;
