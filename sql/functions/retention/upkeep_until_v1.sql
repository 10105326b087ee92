-- upkeep_until_v1: until when a step of upkeep may go on taking locks.
--
-- Parameters: p_started  when the step began; p_found  when it was about to take its first lock
-- Returns:    p_found and 5 ms, or as long as it took the step to find its work
-- Algorithm:  a step holds the partitions it worked on until it commits, and pushes to them wait. Short steps
--             make short waits, and many of them; each looks for work anew, which should not cost more than the
--             work itself.
-- Tables:     none
-- Locks:      none
create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz)
returns timestamptz
language sql immutable
as $$
    select p_found + greatest(interval '5 ms', p_found - p_started);
$$;
