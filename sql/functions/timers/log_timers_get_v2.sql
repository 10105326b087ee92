-- log_timers_get_v2: one timer with its message.
--
-- Parameters: p_queue, p_key  which
-- Returns:    its row, as queue_timers_v1, or none. A held job has one only during its own delay, which can be moved.
-- Tables:     those of queue_timers_v1
-- Locks:      none
create or replace function queen.log_timers_get_v2(p_queue text, p_key text)
returns table (timer_key text, partition text, deliver_at timestamptz, txn bytea, message_id uuid,
               attempts int, last_error text, created_at timestamptz, updated_at timestamptz, blob bytea, frame int)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    return query
    select t.timer_key, t.partition, t.deliver_at, t.txn, t.message_id, t.attempts, t.last_error, t.created_at, t.updated_at, t.blob, 0
    from queen.log_timers t
    where t.queue = p_queue and t.timer_key = p_key and not queen.timer_is_held_v1(t.visible_at, t.deliver_at);
    if not found and starts_with(p_key, 'retry:') then
        return query select * from queen.queue_timers_v1(p_queue, p_key, '', 1);
    end if;
end
$$;
