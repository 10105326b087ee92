-- outbox_deliver_at_v1: when a message of queen.push is due, from its arguments; NULL = it has no delay.
--
-- Returns:    for a time that has passed, the row's pushed_at, by which outbox_delay_v2 knows that it postpones nothing
-- Raises:     SQLSTATE 22023 for both arguments together, or a time beyond the highest QUEEN_TIMERS_MAX_HORIZON_S
create or replace function queen.outbox_deliver_at_v1(p_delay_seconds float8, p_deliver_at timestamptz)
returns timestamptz
language plpgsql
as $$
declare
    c_horizon_s constant int := 315360000;
    c_now constant timestamptz := clock_timestamp();
begin
    if p_delay_seconds > 0 and p_deliver_at is not null then
        raise exception 'give delay_seconds or deliver_at, not both' using errcode = '22023';
    end if;
    if p_delay_seconds > c_horizon_s or p_deliver_at > c_now + make_interval(secs => c_horizon_s) then
        raise exception '%: the limit is % s from now', case when p_deliver_at is null then 'delay_seconds' else 'deliver_at' end,
            c_horizon_s using errcode = '22023';
    end if;
    return case when p_deliver_at > c_now then p_deliver_at
                when p_deliver_at is not null then statement_timestamp()
                when p_delay_seconds > 0 then c_now + make_interval(secs => p_delay_seconds) end;
end
$$;
