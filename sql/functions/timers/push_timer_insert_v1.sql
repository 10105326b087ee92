-- push_timer_insert_v1: inserts the timer of a pushed message, or locks the one that has its key.
--
-- Parameters: p_digest  of the receipt that its fire will leave
-- Returns:    whether it has inserted one
-- Tables:     log_timers (insert)
-- Locks:      the log_timers row
create or replace function queen.push_timer_insert_v1(p_push queen.timer_push, p_digest bytea)
returns boolean
language plpgsql
as $$
begin
    insert into queen.log_timers as t (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                       created_at, updated_at, push_digest, undelayed, in_flow)
    values (p_push.queue, p_push.key, p_push.partition, p_push.deliver_at,
            case when p_push.flow ?| '{concurrency,after}' then 'infinity' else p_push.deliver_at end,
            p_push.txn, p_push.message_id, p_push.hash, p_push.blob, now(), now(), p_digest, p_push.undelayed,
            nullif(p_push.flow is not null, false))
    on conflict (queue, timer_key) do update set attempts = t.attempts where false;
    return found;
end
$$;
