-- log_timer_push_v2: stores a pushed message with a delay as a timer, unless it repeats one.
--
-- Returns:    its message_id if this call or an earlier try has stored it; the id of the message that it repeats;
--             NULL if a timer for another partition, or one that was not pushed, has the key
-- Algorithm:  the insert waits for a fire of that key, and locks a timer that stays. So the look-ups that follow it
--             find the first message either in log_timers or in push_receipts.
--             An undelayed one is left to the caller's probe. An undelayed job of a flow may wait beside others with
--             its id. Its key is then its message id.
-- Tables:     log_timers (read, insert, delete), those of push_receipt_v1, push_fired_is_held_v1 and flow_job_add_v1
-- Locks:      the log_timers row
create or replace function queen.log_timer_push_v2(p_push queen.timer_push, p_pushed_at timestamptz default now())
returns uuid
language plpgsql
as $$
declare
    c_digest constant bytea := queen.push_digest_v1(p_push.partition, convert_from(p_push.txn, 'UTF8'));
    v_inserted boolean;
    v_first uuid;
    v_fired_at timestamptz;
    v_now timestamptz;
    v_queue_id uuid;
begin
    v_inserted := queen.push_timer_insert_v1(p_push, c_digest);
    v_now := clock_timestamp();
    select r.message_id, r.fired_at, r.queue_id into v_first, v_fired_at, v_queue_id
    from queen.push_receipt_v1(p_push.queue, c_digest, v_now) as r
    where r.message_id = p_push.message_id or (r.in_window and r.undelayed_hash is null);
    if v_first <> p_push.message_id and p_push.may_postpone and p_push.deliver_at > now() then
        v_first := case when not queen.push_fired_is_held_v1(v_queue_id, p_push.queue, p_push.partition, p_push.hash,
                                                             v_fired_at) then v_first end;
    end if;
    if v_first is null and p_push.undelayed and p_push.flow is not null and p_push.key <> p_push.message_id::text then
        v_first := queen.push_flow_original_v1(p_push, v_now);
        if v_first is null and not v_inserted then
            p_push.key := p_push.message_id;
            v_inserted := queen.push_timer_insert_v1(p_push, queen.push_digest_v1(p_push.partition, p_push.key));
        end if;
    end if;
    if v_inserted and v_first is not null then
        delete from queen.log_timers t
        where t.queue = p_push.queue collate "C" and t.timer_key = p_push.key collate "C";
    elsif v_inserted then
        v_first := p_push.message_id;
        if p_push.flow is not null then
            perform queen.flow_job_add_v1(p_push, p_pushed_at);
        end if;
    elsif v_first is null then
        -- A condition on push_digest would admit the index log_timers_pushed, which would read all timers of the queue.
        select case when t.push_digest = c_digest then t.message_id end into v_first from queen.log_timers t
        where t.queue = p_push.queue collate "C" and t.timer_key = p_push.key collate "C";
    end if;
    return v_first;
end
$$;
