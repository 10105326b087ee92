-- push_fired_original_v1: the message with a receipt that a push repeats, if there is one.
--
-- Algorithm:  an earlier try of the same push always counts. A postponement (README.md) is no
--             repeat.
--             A message that its producer has not delayed is left to the caller's probe.
-- Tables:     those of push_receipt_v1 and push_fired_is_held_v1
-- Locks:      the caller holds the timer that has the push's key
create or replace function queen.push_fired_original_v1(p_push queen.timer_push, p_now timestamptz)
returns table (message_id uuid)
language sql stable
as $$
    select r.message_id
    from queen.push_receipt_v1(
        p_push.queue,
        queen.push_digest_v1(p_push.partition, convert_from(p_push.txn, 'UTF8')),
        p_now) as r
    where case
              when r.message_id = p_push.message_id then true
              when r.in_window is not true or not r.by_producer or p_push.original_held then false
              when p_push.may_postpone and p_push.deliver_at > now()
                  then not queen.push_fired_is_held_v1(
                      r.queue_id, p_push.queue, p_push.partition, p_push.hash, r.fired_at)
              else true
          end;
$$;
