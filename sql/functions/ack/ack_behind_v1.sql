-- ack_behind_v1: how far a transaction's acks go on behind a message that has left its partition,
-- as a dead letter or dropped.
--
-- Parameters: p_cursor  locked, as it was before the ack; p_head  the offset of that message
--             p_keys, p_statuses, p_offsets, p_names  aligned, as of log_ack_resolve_v1
-- Returns:    {"upto":the last offset that is settled,"letters":[{"off","hash","retries"}],
--             "dropped":the offsets of those that are}; NULL = the cursor stops behind the head
-- Algorithm:  it stops before a message that comes again. Under a live lease, a completion stands
--             for the messages before it. It stops before any other message without a status.
-- Tables:     those of log_passed_range_add_v1
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_behind_v1(
    p_cursor queen.log_consumers,
    p_queue queen.queues,
    p_head bigint,
    p_keys bytea[],
    p_statuses text[],
    p_offsets bigint[],
    p_names bytea[],
    p_now timestamptz
)
returns jsonb
language plpgsql
as $$
declare
    c_leased constant boolean := queen.lease_is_live_v1(p_cursor, p_now);
    c_keeps constant boolean := p_queue.dead_letter_queue or p_queue.dlq_after_max_retries;
    c_limit constant int :=
        (queen.options_in_force_v1(p_queue, p_cursor.consumer_group)).retry_limit;
    v_settled record;
begin
    with items as (
        select distinct on (item.off) item.off, item.key, item.status,
               queen.retry_budget_used_v1(p_queue, p_cursor, item.off) as retries
        from unnest(p_keys, p_statuses, p_offsets) as item (key, status, off)
        where item.off > p_head
        order by item.off, array_position('{dlq,failed,retry,completed}', item.status)
    ), judged as (
        select items.*,
               bool_or(status = 'retry' or status = 'failed' and retries < c_limit)
                   over (order by off) as stopped,
               off > lag(off, 1, p_head) over (order by off) + 1 as after_gap
        from items
    ), reached as (
        select judged.*,
               bool_or(status = 'completed' and c_leased) over (order by off desc) as is_passed
        from judged
        where not stopped
    ), walked as (
        select reached.*, bool_or(after_gap and not is_passed) over (order by off) as is_cut_off
        from reached
    )
    select max(off) as upto,
           bool_or(after_gap) as passes_unnamed,
           jsonb_agg(off) filter (where status = 'failed' and not c_keeps) as dropped,
           jsonb_agg(
               jsonb_build_object('off', off, 'hash', encode(key, 'hex'), 'retries', retries)
               order by off)
               filter (where status = 'dlq' or status = 'failed' and c_keeps) as letters
    into v_settled
    from walked
    where not is_cut_off;
    if v_settled.upto is null then
        return null;
    end if;
    if v_settled.passes_unnamed then
        perform queen.log_passed_range_add_v1(
            p_cursor.partition_id, p_cursor.consumer_group, p_cursor.worker_id,
            p_cursor.lease_expires_at, p_head + 1, v_settled.upto,
            (select string_agg(name, '') from unnest(p_names) as name),
            p_cursor.attempt_offset, p_cursor.batch_end);
    end if;
    return jsonb_build_object(
        'upto', v_settled.upto,
        'letters', coalesce(v_settled.letters, '[]'),
        'dropped', coalesce(v_settled.dropped, '[]'));
end
$$;
