-- sqs_queue_purge_v1: one step of what PurgeQueue does before it clears the queue. It deletes
-- delayed messages, and at the end the FIFO keys.
--
-- Parameters: p_after, p_began  '', or `next` and `began` of the step before
-- Returns:    deleted  NULL = no such queue
--             next     NULL = done
-- Algorithm:  it waits for a timer that is firing, so the clear finds that message. Timers that are
--             set meanwhile stay, so the steps end.
-- Tables:     queues (read), log_timers, sqs_keys (delete), those of flow_jobs_drop_v1
-- Locks, in order: its log_timers ascending by timer_key, those of sqs_keys_forget_v1
create or replace function queen.sqs_queue_purge_v1(
    p_queue text, p_after text, p_began text, out deleted bigint, out next text, out began text
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_step constant int := 1000;
    c_id constant uuid := (select q.id from queen.queues q where q.name = p_queue);
    v_keys text[];
begin
    if c_id is null then
        return;
    end if;
    began := coalesce(nullif(p_began, ''), queen.time_text_v1(clock_timestamp())::jsonb #>> '{}');
    v_keys := array(
        select t.timer_key
        from queen.log_timers t
        where t.queue = p_queue and t.timer_key > p_after and t.created_at <= began::timestamptz
        order by t.timer_key
        limit c_step
        for update
    );
    perform queen.flow_jobs_drop_v1(array_agg(t.message_id))
    from queen.log_timers t
    where t.queue = p_queue and t.timer_key = any (v_keys) and t.in_flow;
    delete from queen.log_timers t
    where t.queue = p_queue
      and t.timer_key = any (v_keys)
      and queen.storage_pace_v1(length(t.blob));
    deleted := cardinality(v_keys);
    next := v_keys[c_step];
    perform queen.sqs_keys_forget_v1(c_id) where next is null;
end
$$;
