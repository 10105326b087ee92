-- job_change_v1: cancels or runs the jobs at some places. A dead job is run by dlq_retry_step_v1
-- instead.
--
-- Parameters: p_action  cancel or run; p_group  NULL = the queue has none
--             p_state, p_running  as of job_cancel_v1
--             p_source, p_ids, p_numbers  the places, with the source timer or log
-- Returns:    changed, fired  as of job_timers_change_v1. changed is NULL if the queue's groups are
--                 no longer what the caller saw, and nothing was done.
-- Raises:     as jobs_early_check_v1
-- Algorithm:  in a queue without a group, a named group is subscribed as by a first pop. Otherwise
--             group 0 gets the rows. So do the absent groups, whose cursors are too old to inherit
--             them.
-- Tables:     those of the functions called
-- Locks, in order: those of job_timers_change_v1; or the queue FOR UPDATE if it has no group, those
--             of log_group_register_v1 and log_cursors_ensure_v1, the cursors FOR UPDATE ascending,
--             log_jobs ascending by key
create or replace function queen.job_change_v1(
    p_action text,
    p_queue_id uuid,
    p_group text,
    p_state text,
    p_source text,
    p_ids uuid[],
    p_numbers bigint[],
    p_running boolean default false,
    out changed bigint,
    out fired bigint
)
language plpgsql
as $$
declare
    c_groups constant text[] := array_fill(p_group, array[cardinality(p_ids)]);
    v_group queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    v_partition record;
    v_absent queen.log_groups;
begin
    perform queen.await_standby_v1();
    if p_source = 'timer' then
        select t.*
        into changed, fired
        from queen.job_timers_change_v1(p_action, p_queue_id, p_ids, p_numbers, p_state) as t;
        return;
    end if;
    fired := 0;
    if p_action = 'cancel'
        and queen.job_partition_is_v1(p_ids[1])
        and (v_group.id = 0 or not exists (select from queen.job_groups_v1(p_queue_id)))
    then
        perform from queen.queues q where q.id = p_queue_id for update;
        if not found or exists (select from queen.job_groups_v1(p_queue_id)) then
            return;
        elsif p_group is not null then
            perform queen.log_group_register_v1(
                array[p_queue_id], array[p_group], '{all}', '{""}', '{null}');
            v_group := queen.job_group_v1(p_queue_id, p_group);
            if v_group.id = 0 then
                return;
            end if;
        elsif p_state is null
        then -- job_step_v1 checks before its first step
            perform queen.jobs_early_check_v1(count(*) + 1)
            from queen.log_jobs j
            where j.group_id = 0 and j.partition_id = p_ids[1];
        end if;
    end if;
    if v_group.id <> 0 then
        perform queen.log_cursors_ensure_v1(p_ids, c_groups);
        perform from queen.log_cursors_lock_v1(p_ids, c_groups);
    end if;
    changed := 0;
    for v_partition in
        select u.id, array_agg(u.off) as offsets
        from unnest(p_ids, p_numbers) as u (id, off)
        group by u.id
        order by u.id
    loop
        changed := changed
            + case
                when p_action = 'run'
                    then queen.job_run_v1(v_group, v_partition.id, v_partition.offsets)
                else queen.job_cancel_v1(
                        v_group, v_partition.id, v_partition.offsets, p_state, p_running)
            end;
        for v_absent in
            select (subscriber.member).*
            from queen.job_subscribers_v1(p_queue_id) as subscriber
            where v_group.id = 0 and p_action = 'cancel' and subscriber.is_absent
            order by (subscriber.member).consumer_group
        loop
            perform queen.job_cancel_v1(v_absent, v_partition.id, v_partition.offsets, 'ready');
        end loop;
        perform queen.flow_offsets_settle_v1(
            v_partition.id, v_partition.offsets, v_partition.offsets);
    end loop;
end
$$;
