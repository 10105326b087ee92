-- log_timer_push_v1: stores a pushed message with a delay as a timer, unless it repeats one.
--
-- Parameters: the columns of log_timers
-- Returns:    p_message_id if this call or an earlier try has stored it; the id of the message that it repeats;
--             NULL if a timer for another partition, or one that was not pushed, has the key
-- Algorithm:  the insert waits for a fire of that key, and locks a timer that stays. So the look-ups that follow it
--             find the first message either in log_timers or in push_receipts. A receipt does not count while its message is
--             leased, so that a consumer can postpone it again.
-- Tables:     log_timers (read, insert, delete), push_receipts, queues (read)
-- Locks:      the log_timers row
create or replace function queen.log_timer_push_v1(p_queue text, p_key text, p_partition text, p_deliver_at timestamptz,
                                                   p_txn bytea, p_message_id uuid, p_hash bytea, p_blob bytea)
returns uuid
language plpgsql
as $$
declare
    c_digest constant bytea := queen.push_digest_v1(p_partition, convert_from(p_txn, 'UTF8'));
    c_batch constant int := 1000; -- timers in one fire, at most
    v_inserted boolean;
    v_first uuid;
    v_fired_at timestamptz;
    v_queue_id uuid;
begin
    insert into queen.log_timers as t (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                       created_at, updated_at, push_digest)
    values (p_queue, p_key, p_partition, p_deliver_at, p_deliver_at, p_txn, p_message_id, p_hash, p_blob, now(), now(), c_digest)
    on conflict (queue, timer_key) do update set attempts = t.attempts where false;
    v_inserted := found;
    select r.message_id, r.delivered_at, q.id into v_first, v_fired_at, v_queue_id
    from queen.queues q
    cross join lateral (select * from queen.push_receipts x
                        where x.queue_id = q.id and x.digest = c_digest limit 1) as r
    where q.name = p_queue collate "default"
      and (r.message_id = p_message_id
           or (q.dedup_window_seconds > 0 and r.delivered_at >= clock_timestamp() - make_interval(secs => q.dedup_window_seconds)));
    if v_first <> p_message_id then
        perform from queen.log_catalog_named_v1(v_queue_id, queen.spread_partition_v1(p_queue, p_partition, p_hash)) as k,
                     queen.log_offset_at_v1(k.id, v_fired_at) as f (upto),
                     queen.message_delivery_v1(k.id, queen.job_search_v1(k.id, p_hash, f.upto - c_batch, f.upto)) as d
        where d.leased;
        v_first := case when not found then v_first end;
    end if;
    if v_inserted and v_first is not null then
        delete from queen.log_timers t where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C";
    elsif v_inserted then
        v_first := p_message_id;
    elsif v_first is null then
        select t.message_id into v_first from queen.log_timers t
        where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C" and t.push_digest = c_digest;
    end if;
    return v_first;
end
$$;
