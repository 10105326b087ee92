-- job_flows_releasing_v1: whether a group is about to get a job of a flow, without another job
-- having to end first.
--
-- Algorithm:  one snapshot covers each stage between the end of a job and the delivery of the next:
--             the end is not noted yet, the place cools, the key has a change or a wake-up, the
--             timer is due, or the job is ready. It looks at up to 10,000 keys.
-- Tables:     queues, log_timers, flow_jobs, flow_changes, flow_keys, flow_queues, flow_agenda,
--             system_state, those of job_status_v1 and flow_jobs_progress_v3 (read)
-- Locks:      none
create or replace function queen.job_flows_releasing_v1(p_queue text, p_group text)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    -- a release that met a lock is tried again by then
    c_soon constant timestamptz := c_now + interval '100 ms';
    c_most constant bigint := queen.flow_count_limit_v1();
    c_queue constant queen.queues := (select q from queen.queues q where q.name = p_queue);
    c_group constant queen.log_groups := queen.job_group_v1(c_queue.id, p_group);
    c_jobs constant uuid := queen.job_partition_of_v1(c_queue.id);
    c_passed constant bigint := (queen.job_position_v1(c_group, c_jobs, c_now)).committed;
    c_limited constant int := queen.flow_kind_v1('["concurrency"]');
    v_woken text[];
    v_open tid[];
    v_key text := '';
    v_kind smallint := 0;
    v_due timestamptz;
begin
    if queen.claim_pause_v1(c_queue, p_group) is not null
        or (select m.pop from queen.maintenance_get_v1() as m)
    then
        return false;
    elsif exists (
            select
            from (
                select f."offset"
                from queen.flow_jobs f
                where f.partition_id = c_jobs and f."offset" > c_passed
                order by f."offset"
                limit c_most
            ) as n
            where (queen.job_status_v1(c_group, 'log', c_jobs, n."offset", c_now)).state = 'ready'
        )
    then
        return true;
    elsif not queen.switch_is_on_v1('timers_fire_enabled') then
        return false;
    elsif exists (
            select
            from (
                select t.in_flow
                from queen.log_timers t
                where t.queue = any (array[p_queue]) and t.visible_at <= c_now
                order by t.queue, t.visible_at
                limit c_most
            ) as d
            where d.in_flow
        )
    then
        return true;
    end if;
    for step in 1 .. c_most loop
        select f.key, f.kind, f.due_at
        into v_key, v_kind, v_due
        from queen.flow_jobs f
        where f.queue = p_queue
          and f.state = 'held'
          and f.kind > 0
          and (f.key, f.kind, f.due_at) > (v_key, v_kind, 'infinity')
        order by f.key, f.kind, f.due_at
        limit 1;
        exit when not found;
        continue when v_due > c_now;
        v_woken := coalesce(
            v_woken,
            array(
                select (n.change).key
                from queen.flow_changes_v1() as n
                union all
                select a.key
                from queen.flow_queues_v1() as q,
                     queen.flow_agenda_v1(row(q.*), p_upto => c_soon) as a
                where q.due_at <= c_soon and q.queue <> ''
                limit c_most
            ));
        v_open := array(
            select f.ctid
            from queen.flow_jobs f
            where f.key = v_key and f.state = 'open'
            order by f.kind, f.due_at, coalesce(f.turn_id, f.message_id)
            limit case v_kind when c_limited then c_most else 1 end
        );
        if v_key = any (v_woken)
            or cardinality(v_woken) = c_most
            or (v_kind = c_limited
                and exists (select from queen.flow_key_v1(v_key) as k where k.cooling > 0))
            or exists (
                select
                from queen.flow_jobs_progress_v3(v_open, c_now) as p
                where p.progress in ('completed', 'failed')
            )
        then
            return true;
        end if;
    end loop;
    return false;
end
$$;
