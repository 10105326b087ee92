-- log_timer_push_v1: stores a pushed message with a delay as a timer, unless it repeats one.
--
-- Parameters: the columns of log_timers
--             p_may_postpone  a lease on the first message can make this a postponement (README.md)
-- Returns:    p_message_id if this call or an earlier try has stored it; the id of the message that it repeats;
--             NULL if a timer for another partition, or one that was not pushed, has the key
-- Algorithm:  the insert waits for a fire of that key, and locks a timer that stays. So the look-ups that follow it
--             find the first message either in log_timers or in push_receipts. An undelayed one is left to the caller's probe.
-- Tables:     log_timers (read, insert, delete), those of push_receipt_v1 and push_fired_is_held_v1
-- Locks:      the log_timers row
create or replace function queen.log_timer_push_v1(p_queue text, p_key text, p_partition text, p_deliver_at timestamptz,
                                                   p_txn bytea, p_message_id uuid, p_hash bytea, p_blob bytea,
                                                   p_may_postpone boolean default false, p_undelayed boolean default null)
returns uuid
language plpgsql
as $$
declare
    c_digest constant bytea := queen.push_digest_v1(p_partition, convert_from(p_txn, 'UTF8'));
    v_inserted boolean;
    v_first uuid;
    v_fired_at timestamptz;
    v_now timestamptz;
    v_queue_id uuid;
begin
    insert into queen.log_timers as t (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                       created_at, updated_at, push_digest, undelayed)
    values (p_queue, p_key, p_partition, p_deliver_at, p_deliver_at, p_txn, p_message_id, p_hash, p_blob, now(), now(), c_digest,
            p_undelayed)
    on conflict (queue, timer_key) do update set attempts = t.attempts where false;
    v_inserted := found;
    v_now := clock_timestamp();
    select r.message_id, r.fired_at, r.queue_id into v_first, v_fired_at, v_queue_id
    from queen.push_receipt_v1(p_queue, c_digest, v_now) as r
    where r.message_id = p_message_id or (r.in_window and r.undelayed_hash is null);
    if v_first <> p_message_id and p_may_postpone and p_deliver_at > now() then
        v_first := case when not queen.push_fired_is_held_v1(v_queue_id, p_queue, p_partition, p_hash, v_fired_at) then v_first end;
    end if;
    if v_inserted and v_first is not null then
        delete from queen.log_timers t where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C";
    elsif v_inserted then
        v_first := p_message_id;
    elsif v_first is null then
        -- A condition on push_digest would admit the index log_timers_pushed, which would read all timers of the queue.
        select case when t.push_digest = c_digest then t.message_id end into v_first from queen.log_timers t
        where t.queue = p_queue collate "C" and t.timer_key = p_key collate "C";
    end if;
    return v_first;
end
$$;
