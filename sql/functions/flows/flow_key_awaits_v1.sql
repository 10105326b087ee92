-- flow_key_awaits_v1: which of a key's running jobs the step must watch closely.
--
-- Returns:    any   a job waits for a place
--             last  an `after` job waits, and all open jobs are in the list `rest`. One of them is
--                 enough.
--             NULL  none
create or replace function queen.flow_key_awaits_v1(p_key queen.flow_keys, p_now timestamptz)
returns text
language sql immutable
as $$
    select case
        when p_key.limited_due_at <= p_now then 'any'
        when p_key.limited_due_at is null
            and p_key.final_due_at <= p_now
            and p_key.open = p_key.resting
            then 'last'
    end;
$$;
