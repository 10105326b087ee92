-- ack_release_v1: moves a cursor to p_new, and ends its lease.
--
-- Parameters: p_row  the locked cursor, with its new batch_retry_count and failed_offset
--             p_cursor  what counts as committed for this ack
--             p_signal, p_off, p_error  of the nack; NULL = there is none.
--             p_pause  until the partition can be claimed
-- Tables:     log_consumers (update)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_release_v1(
    p_row queen.log_consumers,
    p_worker text,
    p_cursor bigint,
    p_new bigint,
    p_signal text,
    p_off bigint,
    p_error text,
    p_now timestamptz,
    p_pause interval
)
returns void
language plpgsql
as $$
declare
    c_error_length constant int := 500; -- characters; every claim copies the cursor's row
    c_completed constant bigint := p_new - p_row.committed - (p_signal = 'dropped' is true)::int;
begin
    if p_error is not null then
        p_row.last_error := row(p_off, p_now, left(p_error, c_error_length));
    end if;
    if c_completed <= 0 or p_pause > interval '0' then
        p_row.consumption := queen.cursor_consumption_v1(
            p_row, p_now, p_new - p_row.committed, c_completed > 0);
    end if;
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
         released_worker, released_from, released_end, released_upto, released_signal,
         released_offset, released_leased_at, released_head)
            = (
                select *
                from queen.cursor_released_v1(
                    p_row, p_now + p_pause, p_worker, p_cursor + 1, p_new, p_new - p_row.committed,
                    p_signal, p_off)
            ),
        last_change = nextval('queen.log_cursor_changes'),
        released_pauses = case
            when p_signal in ('failed', 'retry') then p_pause > interval '0'
            else c.released_pauses
        end,
        completed = c.completed + queen.cursor_completes_v1(p_row, p_row.committed + c_completed),
        consumption = p_row.consumption,
        failed_offset = p_row.failed_offset,
        last_error = queen.nack_error_v1(p_row.last_error, p_new),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = p_row.partition_id
      and c.consumer_group = p_row.consumer_group
      and c.generation = p_row.generation;
end
$$;
