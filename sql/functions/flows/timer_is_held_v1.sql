-- timer_is_held_v1: whether a timer's own time has come, so that it waits only for its flow. Any
-- other is scheduled.
create or replace function queen.timer_is_held_v1(
    p_visible_at timestamptz,
    p_deliver_at timestamptz,
    p_now timestamptz default statement_timestamp()
)
returns boolean
language sql immutable
as $$
    select not isfinite(p_visible_at) and p_deliver_at <= p_now;
$$;
