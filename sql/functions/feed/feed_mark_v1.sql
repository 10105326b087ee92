-- feed_mark_v1: a recent time, such that a write which begins later is either stamped from that
-- time on, or records a step of the clock.
--
-- Algorithm:  raising the mark needs a commit, so most calls leave it.
-- Tables:     none
-- Locks:      that of safe_time_mark_raise_v1
create or replace function queen.feed_mark_v1()
returns timestamptz
language plpgsql
as $$
declare
    c_commit_level constant text := current_setting('synchronous_commit');
begin
    if queen.safe_time_mark_v1() < now() - interval '250 milliseconds' then
        perform queen.safe_time_mark_raise_v1();
        perform set_config('synchronous_commit', c_commit_level, true); -- the raise has lowered it
    end if;
    return queen.safe_time_mark_v1();
end
$$;
