-- flow_job_add_v1: inserts the row of a timer that was just stored with a flow.
--
-- Algorithm:  the job replaces its key's failures with the same queue and id.
--             If the job turns out to be a duplicate, flow_jobs_retract_v1 undoes both.
-- Tables:     flow_jobs (insert, update), those of flow_failures_of_id_v1
-- Locks:      those failures; the caller holds the timer
create or replace function queen.flow_job_add_v1(p_push queen.timer_push, p_pushed_at timestamptz default now())
returns void
language plpgsql
as $$
declare
    c_key constant text := queen.name_stored_v1(queen.name_tenant_v1(p_push.queue), p_push.flow ->> 'key');
    c_id constant text := convert_from(p_push.txn, 'UTF8');
    c_has_fixed_turn constant boolean := queen.flow_has_fixed_turn_v1(p_push.flow);
    c_is_released constant boolean := not p_push.flow ?| '{concurrency,after}' and p_push.deliver_at <= now();
    v_failures uuid[] := '{}';
begin
    if c_id <> p_push.message_id::text then -- an id that the broker has made is new
        v_failures := queen.flow_failures_of_id_v1(c_key, p_push.queue, c_id);
    end if;
    if v_failures <> '{}' then
        perform queen.flow_jobs_replace_v1(v_failures, p_replaced => true);
    end if;
    insert into queen.flow_jobs (message_id, key, state, kind, due_at, deliver_at, concurrency, cooldown_seconds, after,
                                 is_strict, queue, timer_key, job_id, undelayed, replaces)
    values (p_push.message_id, c_key, case when c_is_released then 'open' else 'held' end,
            queen.flow_kind_v1(p_push.flow),
            case when c_has_fixed_turn then p_pushed_at else p_push.deliver_at end,
            case when c_has_fixed_turn then p_push.deliver_at end,
            (p_push.flow -> 'concurrency')::int, round((p_push.flow -> 'cooldownSeconds')::numeric, 6),
            p_push.flow ->> 'after', (p_push.flow ->> 'strict')::boolean, p_push.queue, p_push.key,
            nullif(c_id, p_push.key), p_push.undelayed, nullif(v_failures, '{}'));
end
$$;
