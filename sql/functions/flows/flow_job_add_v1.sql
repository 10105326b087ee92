-- flow_job_add_v1: inserts the row of a timer that was just stored with a flow.
--
-- Algorithm:  the job replaces its key's failures with the same queue and id. A step of a chain takes over the
--             turn of the failed one, or the steps that this has blocked would overtake it.
--             If the job turns out to be a duplicate, flow_jobs_retract_v1 undoes all this.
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
    c_due_at constant timestamptz := case when c_has_fixed_turn then p_pushed_at else p_push.deliver_at end;
    v_step queen.flow_jobs;
begin
    if c_id <> p_push.message_id::text then -- an id that the broker has made is new
        v_failures := queen.flow_failures_of_id_v1(c_key, p_push.queue, c_id);
    end if;
    if v_failures <> '{}' then
        perform queen.flow_jobs_replace_v1(v_failures, p_replaced => true);
        if c_has_fixed_turn or p_push.flow ->> 'after' = 'completed' then
            select * into v_step from queen.flow_jobs f
            where f.message_id = any (v_failures) and (f.after is not null and f.due_at <= c_due_at) is true
            order by f.due_at limit 1;
        end if;
    end if;
    insert into queen.flow_jobs (message_id, key, state, kind, due_at, deliver_at, concurrency, cooldown_seconds, after,
                                 is_strict, queue, timer_key, job_id, undelayed, replaces, turn_id)
    values (p_push.message_id, c_key, case when c_is_released then 'open' else 'held' end,
            queen.flow_kind_v1(p_push.flow), coalesce(v_step.due_at, c_due_at),
            case when c_has_fixed_turn or v_step.due_at is not null then p_push.deliver_at end,
            (p_push.flow -> 'concurrency')::int, round((p_push.flow -> 'cooldownSeconds')::numeric, 6),
            p_push.flow ->> 'after', (p_push.flow ->> 'strict')::boolean, p_push.queue, p_push.key,
            nullif(c_id, p_push.key), p_push.undelayed, nullif(v_failures, '{}'), queen.flow_turn_beside_v1(v_step));
end
$$;
