-- timer_position_v1: the position before all timers of a time.
create or replace function queen.timer_position_v1(p_at timestamptz)
returns queen.timer_position
language sql immutable
as $$
    select (p_at, '-infinity', '00000000-0000-0000-0000-000000000000', '')::queen.timer_position;
$$;
