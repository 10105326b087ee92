-- retry_timer_key_is_v1: whether a timer's key has the form of those of retry_timers_v1.
create or replace function queen.retry_timer_key_is_v1(p_key text)
returns boolean
language sql immutable
as $$
    select p_key collate "C" ~ '^retry:[0-9]+:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}:[0-9]+$';
$$;
