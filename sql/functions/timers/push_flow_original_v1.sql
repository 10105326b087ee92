-- push_flow_original_v1: the waiting job that an undelayed push with a flow repeats, or NULL.
--
-- Algorithm:  as for a plain push, nothing is a duplicate without a dedup window, a delayed job counts while it
--             waits, and an undelayed one within the window. An earlier try of the same push always counts.
-- Tables:     queues, log_timers, flow_jobs, push_receipts (read)
-- Locks:      the caller holds the timer that has the id as its key
create or replace function queen.push_flow_original_v1(p_push queen.timer_push, p_now timestamptz)
returns uuid
language plpgsql stable
as $$
declare
    c_window constant interval := (select make_interval(secs => q.dedup_window_seconds) from queen.queues q
                                   where q.name = p_push.queue collate "default");
    c_own_digest constant bytea := queen.push_digest_v1(p_push.partition, p_push.message_id::text);
begin
    if exists (select from queen.flow_jobs f where f.message_id = p_push.message_id)
        or exists (select from queen.push_receipt_v1(p_push.queue, c_own_digest, p_now)) then
        return p_push.message_id;
    elsif c_window = '0' then
        return null;
    end if;
    return (select t.message_id from queen.log_timers_pushed_v1(p_push.queue, p_push.hash) as t
            where t.message_id <> p_push.message_id and t.partition = p_push.partition
              and (t.undelayed and t.deliver_at < p_now - c_window) is not true
            limit 1);
end
$$;
