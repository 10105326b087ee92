-- ack_advance_v1: moves a cursor forward to p_new, and leaves any lease as it is.
--
-- Parameters: p_row  the locked cursor
--             p_completes  false: the messages are cancelled
-- Tables:     log_consumers (update)
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_advance_v1(
    p_row queen.log_consumers, p_new bigint, p_now timestamptz, p_completes boolean default true
)
returns void
language plpgsql
as $$
declare
    c_leased constant boolean := queen.lease_is_live_v1(p_row, p_now);
begin
    -- Without a lease: the budget and the pause end once the cursor has passed what they were for.
    update queen.log_consumers c
    set committed = p_new,
        total_consumed = c.total_consumed + p_new - p_row.committed,
        completed = c.completed + p_completes::int * queen.cursor_completes_v1(p_row, p_new),
        consumption = case
            when c_leased then c.consumption
            else queen.cursor_consumption_v1(p_row, p_now, p_new - p_row.committed, true)
        end,
        batch_retry_count = case
            when p_row.batch_end is null and p_new >= p_row.released_end then 0
            else c.batch_retry_count
        end,
        released_at = case
            when c_leased then p_now -- as in cursor_acked_v1
            when p_new >= queen.cursor_paused_for_v1(c) and c.released_at > p_now then p_now
            else c.released_at
        end,
        last_change = case
            when p_new >= queen.cursor_paused_for_v1(c)
                and c.released_at > p_now
                and c.released_pauses
                and c.released_signal in ('failed', 'retry')
                and c.worker_id is null
                then nextval('queen.log_cursor_changes')
            else c.last_change
        end,
        generation = queen.generation_after_v1(c.generation, c.total_consumed),
        shelved = queen.log_unshelve_v1(row(c.*))
    where c.partition_id = p_row.partition_id
      and c.consumer_group = p_row.consumer_group
      and c.generation = p_row.generation
      and p_new > c.committed;
end
$$;
