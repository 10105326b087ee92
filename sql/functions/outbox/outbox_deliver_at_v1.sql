-- outbox_deliver_at_v1: when a message of queen.push is due, from its arguments; NULL = it has no
-- delay.
--
-- Parameters: p_delay_field, p_time_field  what the caller calls the two
-- Returns:    for a time that has passed, the row's pushed_at, by which outbox_delay_v2 knows that
--             it postpones nothing
-- Raises:     SQLSTATE 22023 for both arguments together, or a time beyond the highest
--             QUEEN_TIMERS_MAX_HORIZON_S
create or replace function queen.outbox_deliver_at_v1(
    p_delay_seconds float8,
    p_deliver_at timestamptz,
    p_delay_field text default 'delay_seconds',
    p_time_field text default 'deliver_at'
)
returns timestamptz
language plpgsql
as $$
declare
    c_horizon_s constant int := 315360000;
    c_now constant timestamptz := clock_timestamp();
begin
    if p_delay_seconds > 0 and p_deliver_at is not null then
        raise exception 'give % or %, not both', p_delay_field, p_time_field
            using errcode = '22023';
    end if;
    if p_delay_seconds > c_horizon_s or p_deliver_at > c_now + make_interval(secs => c_horizon_s)
    then
        raise exception '%: the limit is % s from now',
            case when p_deliver_at is null then p_delay_field else p_time_field end,
            c_horizon_s
            using errcode = '22023';
    end if;
    return case
        when p_deliver_at > c_now then p_deliver_at
        when p_deliver_at is not null then statement_timestamp()
        when p_delay_seconds > 0 then c_now + make_interval(secs => p_delay_seconds)
    end;
end
$$;
