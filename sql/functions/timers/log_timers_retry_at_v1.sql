-- log_timers_retry_at_v1: when to try a failed timer or schedule again: after 1 s, doubled with
-- every earlier attempt, at most a minute.
create or replace function queen.log_timers_retry_at_v1(p_attempts int)
returns timestamptz
language sql
as $$
    select clock_timestamp() + least(power(2, least(p_attempts, 6)), 60) * interval '1 second';
$$;
