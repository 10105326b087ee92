-- log_work_floor_v1: a position below which log_work has no row, and will never have one.
--
-- Parameters: p_floor  the last result
-- Algorithm:  three looks, in this order. An insert that the third cannot see either holds its lock
--             at the second, or takes it later and draws a position above the first.
-- Tables:     pg_locks, log_work (read)
-- Locks:      none
create or replace function queen.log_work_floor_v1(p_floor bigint)
returns bigint
language plpgsql
as $$
declare
    v_drawn bigint;
    v_held bigint;
begin
    select s.last_value + s.is_called::int
    into v_drawn
    from queen.log_work_position_seq s;
    if v_drawn = p_floor then
        return p_floor;
    end if;
    select min(h.position) into v_held from queen.log_work_holders_v1() as h;
    return greatest(
        p_floor,
        least(
            v_drawn, v_held,
            (
                select w.position
                from queen.log_work w
                where w.position > 0 and w.position >= p_floor
                order by w.position
                limit 1
            )));
end
$$;
