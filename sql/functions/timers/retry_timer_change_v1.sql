-- retry_timer_change_v1: cancels or reschedules the waiting retry that retry_timers_v1 lists under
-- a key.
--
-- Parameters: p_at, p_hash, p_blob  its new time and message; NULL = cancel it
--             p_granted  the caller's partitions, as of grant_covers_v1
-- Returns:    a status of log_timers_apply_v1
-- Raises:     that of timer_grant_check_v1
-- Tables:     log_jobs (update), log_groups, log_catalog, those of retry_timers_v1 (read), those
--             of job_cursor_settle_v1
-- Locks, in order: to reschedule, its cursor FOR UPDATE; its row FOR UPDATE SKIP LOCKED. The caller
--             must lock no partition afterwards.
create or replace function queen.retry_timer_change_v1(
    p_queue text, p_key text, p_at timestamptz, p_hash bytea, p_blob bytea, p_granted jsonb
)
returns text
language plpgsql
as $$
declare
    v_job queen.log_jobs;
    v_group text;
    v_place tid;
begin
    select (t.job).*
    into v_job
    from queen.retry_timers_v1(p_queue, p_key) as t
    where queen.retry_timer_key_is_v1(p_key);
    if not found then
        return case when p_at is null then 'absent' else 'too_late' end;
    end if;
    perform queen.timer_grant_check_v1(p_granted, p_key, queen.partition_label_v1(k.name))
    from queen.log_catalog_v1(v_job.partition_id) as k
    where p_granted is not null;
    if p_at is not null then
        select c.consumer_group
        into v_group
        from queen.log_groups g,
             queen.log_cursors_lock_v1(array[v_job.partition_id], array[g.consumer_group]) as c
        where g.id = v_job.group_id;
    end if;
    select x.ctid
    into v_place
    from queen.log_jobs x
    where x.group_id = v_job.group_id
      and x.partition_id = v_job.partition_id
      and x."offset" = v_job."offset"
      and queen.job_state_v1(x, statement_timestamp()) = 'retrying'
    for update skip locked;
    if not found then
        return 'too_late';
    end if;
    perform queen.retry_tallies_void_v1(v_job.group_id);
    if p_at is null then
        update queen.log_jobs j
        set due_at = 'infinity', ended_at = clock_timestamp()
        where j.ctid = v_place;
        perform queen.flow_offsets_settle_v1(
            v_job.partition_id, array[v_job."offset"], array[v_job."offset"]);
        return 'cancelled';
    end if;
    update queen.log_jobs j
    set due_at = p_at,
        hash = p_hash,
        blob = p_blob,
        copied_at = now(),
        created_at = coalesce(
            j.created_at,
            (select h.created_at from queen.log_head_v1(j.partition_id, j."offset") as h),
            now())
    where j.ctid = v_place;
    perform queen.job_cursor_settle_v1(v_job.partition_id, v_group, v_job.group_id, p_at);
    perform queen.flow_offsets_settle_v1(
        v_job.partition_id, array[v_job."offset"], array[v_job."offset"]);
    return 'rescheduled';
end
$$;
