-- queue_bytes_due_v1: where the search for a queue's written partitions goes on (README.md).
--
-- Parameters: p_horizon  the start of the oldest open transaction
-- Returns:    the lowest last_write_at to read; NULL if a pass has begun in the last second, or
--             would find nothing
-- Algorithm:  last_write_at lags a push by up to a second, and the push commits later still.
-- Tables:     log_partitions (read)
-- Locks:      none
create or replace function queen.queue_bytes_due_v1(
    p_count queen.queue_bytes, p_horizon timestamptz
)
returns timestamptz
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_from constant timestamptz := case
        when c_now < p_count.pass_at then '-infinity' -- the clock was set back
        when c_now < p_count.pass_at + interval '1 second' then null
        when p_horizon = p_count.horizon then p_count.pass_at - interval '2 seconds'
        else p_count.horizon - interval '1 second'
    end;
begin
    if p_count.next_write_at is not null then
        return p_count.next_write_at;
    end if;
    return (
        select c_from
        from queen.log_partitions part
        where part.queue_id = p_count.queue_id and part.last_write_at >= c_from
        order by part.last_write_at
        limit 1
    );
end
$$;
