-- flow_jobs_add_v1: inserts the rows of timers that were just stored with a flow.
--
-- Parameters: p_stored     the message ids of those of p_pushes that were stored
--             p_pushed_at  the time of each push; NULL = now
-- Algorithm:  a job replaces its key's failures with the same queue and id. A step of a chain takes
--             over the turn of the failed one, or the steps that this has blocked would overtake
--             it.
--             If a job turns out to be a duplicate, flow_jobs_retract_v1 undoes all this.
-- Tables:     flow_jobs (insert, update), those of flow_failures_of_pushes_v1
-- Locks:      those failures, through flow_jobs_lock_v1; the caller holds the timers
create or replace function queen.flow_jobs_add_v1(
    p_pushes queen.timer_push[], p_stored uuid[], p_pushed_at timestamptz[]
)
returns void
language plpgsql
as $$
declare
    c_failures constant jsonb := queen.flow_failures_of_pushes_v1(p_pushes, p_stored);
    v_replaced uuid[];
begin
    if c_failures is not null then
        v_replaced := array(select unnest(f.value::uuid[]) from jsonb_each_text(c_failures) as f);
        perform queen.flow_jobs_lock_v1(v_replaced);
        perform queen.flow_jobs_replace_v1(v_replaced, p_replaced => true);
    end if;
    insert into queen.flow_jobs (
        message_id, key, state, kind, due_at, deliver_at, concurrency, cooldown_seconds, after,
        queue, timer_key, job_id, undelayed, replaces, turn_id)
    select p.message_id, p.key,
           case when job.is_released then 'open' else 'held' end,
           queen.flow_kind_v1(p.flow),
           case when job.is_step then coalesce(step.due_at, p.pushed_at) else p.deliver_at end,
           case when job.is_step then p.deliver_at end,
           (p.flow -> 'concurrency')::int,
           round((p.flow -> 'cooldownSeconds')::numeric, 6),
           p.flow ->> 'after', p.queue, p.timer_key,
           nullif(p.id, p.timer_key), p.undelayed, job.failures, step.turn_id
    from queen.flow_pushes_v1(p_pushes, p_stored, p_pushed_at) as p
    cross join lateral (
        select p.flow ? 'after' as is_step,
               not p.flow ?| '{concurrency,after}' and p.deliver_at <= now() as is_released,
               (c_failures ->> p.message_id::text)::uuid[] as failures
    ) as job
    left join lateral queen.flow_failed_turn_v1(
        case when job.is_step then job.failures end, p_upto => p.pushed_at) as step on true;
end
$$;
