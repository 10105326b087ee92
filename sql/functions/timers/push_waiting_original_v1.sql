-- push_waiting_original_v1: the message that a push repeats, if that waits under another key than
-- its transaction id.
--
-- Tables:     those of spread_partition_v1 and log_timers_waiting_v1
-- Locks:      the caller holds the timer that has the push's key
create or replace function queen.push_waiting_original_v1(p_push queen.timer_push)
returns table (message_id uuid)
language sql stable
as $$
    select waiting.message_id
    from queen.log_timers_waiting_v1(
        p_push.queue, queen.spread_partition_v1(p_push.queue, p_push.partition, p_push.hash),
        p_push.hash) as waiting
    where p_push.key <> p_push.message_id::text
      and not queen.push_may_share_id_v1(p_push)
      and waiting.timer_key <> p_push.key
      and waiting.digest = queen.push_digest_v1(p_push.partition, p_push.key)
    limit 1;
$$;
