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
    c_queue constant queen.queues := (
        select queue from queen.queues queue where queue.name = p_queue
    );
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
    -- 1. Check the queue as a whole. A pause or maintenance stops all deliveries. Otherwise a ready
    -- job of a flow is about to be delivered, and so is a due timer of a flow if timers fire.
    if queen.claim_pause_v1(c_queue, p_group) is not null
        or (select maintenance.pop from queen.maintenance_get_v1() as maintenance)
    then
        return false;
    elsif exists (
            select
            from (
                select flow_job."offset"
                from queen.flow_jobs flow_job
                where flow_job.partition_id = c_jobs and flow_job."offset" > c_passed
                order by flow_job."offset"
                limit c_most
            ) as ahead
            where (queen.job_status_v1(c_group, 'log', c_jobs, ahead."offset", c_now)).state
                      = 'ready'
        )
    then
        return true;
    elsif not queen.switch_is_on_v1('timers_fire_enabled') then
        return false;
    elsif exists (
            select
            from (
                select timer.in_flow
                from queen.log_timers timer
                where timer.queue = any (array[p_queue]) and timer.visible_at <= c_now
                order by timer.queue, timer.visible_at
                limit c_most
            ) as due
            where due.in_flow
        )
    then
        return true;
    end if;

    -- 2. Visit each key and kind that has a held job whose time has come.
    for step in 1 .. c_most loop
        select flow_job.key, flow_job.kind, flow_job.due_at
        into v_key, v_kind, v_due
        from queen.flow_jobs flow_job
        where flow_job.queue = p_queue
          and flow_job.state = 'held'
          and flow_job.kind > 0
          and (flow_job.key, flow_job.kind, flow_job.due_at) > (v_key, v_kind, 'infinity')
        order by flow_job.key, flow_job.kind, flow_job.due_at
        limit 1;
        exit when not found;
        continue when v_due > c_now;
        -- 2a. Read the keys that have a change or an imminent wake-up, once for all steps.
        v_woken := coalesce(
            v_woken,
            array(
                select (pending.change).key
                from queen.flow_changes_v1() as pending
                union all
                select agenda.key
                from queen.flow_queues_v1() as flow_queue,
                     queen.flow_agenda_v1(row(flow_queue.*), p_upto => c_soon) as agenda
                where flow_queue.due_at <= c_soon and flow_queue.queue <> ''
                limit c_most
            ));
        -- 2b. Find the key's open jobs: all under a concurrency limit, and otherwise the first.
        v_open := array(
            select flow_job.ctid
            from queen.flow_jobs flow_job
            where flow_job.key = v_key and flow_job.state = 'open'
            order by flow_job.kind, flow_job.due_at, coalesce(flow_job.turn_id, flow_job.message_id)
            limit case v_kind when c_limited then c_most else 1 end
        );
        -- 2c. A release is near if the key is woken, a place cools, or an open job has ended.
        -- If the list of woken keys was cut short, every key counts as woken.
        if v_key = any (v_woken)
            or cardinality(v_woken) = c_most
            or (v_kind = c_limited
                and exists (
                    select
                    from queen.flow_key_v1(v_key) as flow_key
                    where flow_key.cooling > 0
                ))
            or exists (
                select
                from queen.flow_jobs_progress_v3(v_open, c_now) as open_job
                where open_job.progress in ('completed', 'failed')
            )
        then
            return true;
        end if;
    end loop;
    return false;
end
$$;
