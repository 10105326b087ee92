-- retry_paused_v1: whether a cursor is in a retry pause, which lasts until its released_at.
--
-- Parameters: p_signal, p_released_at  the cursor's released_signal and released_at
create or replace function queen.retry_paused_v1(p_signal text, p_released_at timestamptz, p_now timestamptz)
returns boolean
language sql immutable
as $$
    select (p_released_at > p_now and p_signal = 'failed') is true;
$$;
