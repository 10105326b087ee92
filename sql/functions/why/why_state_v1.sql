-- why_state_v1: what why_queue_v1 says of a cursor or an open row. A hold or a diagnosis goes
-- before its own state.
--
-- Parameters: p_maintenance  pop maintenance is on
--             p_duplicate_step, p_crashing  of why_duplicate_step_v1 and why_crash_loop_v1
--             The others are columns of why_cursors_v2.
-- Returns:    a state of why_advice_v1
create or replace function queen.why_state_v1(
    p_group text,
    p_maintenance boolean,
    p_reason text,
    p_duplicate_step boolean,
    p_crashing boolean,
    p_state text
)
returns text
language sql stable
as $$
    select case
        when queen.group_is_reader_v1(p_group)
            then coalesce(nullif(p_reason, 'leased'), 'awaiting_copy')
        when p_maintenance then 'maintenance'
        when p_reason in ('paused', 'group_paused') then p_reason
        when p_duplicate_step then 'duplicate_step'
        when p_crashing then 'crash_loop'
        else coalesce(p_reason, p_state)
    end;
$$;
