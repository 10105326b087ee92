-- flows_hurry_at_v1: when this session's next step is due, if it hurries (README.md).
--
-- Returns:    NULL if it does not
-- Algorithm:  the pause is a third of the time since the round of the last refill began. So it
--             grows with each step that finds nothing, and a slow round gets a long one. The hurry
--             ends with the step that was due anyway.
-- Tables:     none
-- Locks:      none
create or replace function queen.flows_hurry_at_v1(p_now timestamptz)
returns timestamptz
language plpgsql stable
as $$
declare
    c_shortest constant interval := '16 ms'; -- about the time for a round, a pop and an ack
    c_refilled_at constant timestamptz := to_timestamp(
        nullif(current_setting('queen.flows_refilled', true), '')::float8);
    c_ends_at constant timestamptz := c_refilled_at + queen.flows_interval_v1();
begin
    if p_now between c_refilled_at and c_ends_at then
        return least(
            greatest(p_now + (p_now - c_refilled_at) / 3, c_refilled_at + c_shortest), c_ends_at);
    end if;
    return null;
end
$$;
