-- flow_job_add_v1: inserts the row of a timer that was just stored with a flow.
--
-- Tables:     flow_jobs (insert)
-- Locks:      the caller holds the timer
create or replace function queen.flow_job_add_v1(p_push queen.timer_push)
returns void
language plpgsql
as $$
declare
    c_key constant text := queen.name_stored_v1(queen.name_tenant_v1(p_push.queue), p_push.flow ->> 'key');
    c_kind constant int := queen.flow_kind_v1(p_push.flow);
begin
    insert into queen.flow_jobs (message_id, key, state, kind, due_at, concurrency, cooldown_seconds, after, queue,
                                 timer_key)
    values (p_push.message_id, c_key, case when c_kind = 0 and p_push.deliver_at <= now() then 'open' else 'held' end,
            c_kind, p_push.deliver_at, (p_push.flow -> 'concurrency')::int,
            round((p_push.flow -> 'cooldownSeconds')::numeric, 6), p_push.flow ->> 'after', p_push.queue, p_push.key);
end
$$;
