-- job_lease_end_v1: ends the rows of a lease without an ack of a client.
--
-- Parameters: p_how  returned: nobody was given them, so they are treated as after an ack with
--                 unstarted completed: an autoAck pop has delivered them
-- Returns:    how many there were
-- Tables:     log_jobs (update, delete), count_changes (insert), log_groups (read), those of
--             jobs_front_v1 and job_cursor_settle_v1
-- Locks, in order: their cursor FOR UPDATE, those of jobs_lease_lock_v1. The caller holds no other
--             cursor.
create or replace function queen.job_lease_end_v1(p_worker text, p_how text)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_cursor record;
    v_locked queen.log_consumers;
    v_now timestamptz;
    v_front timestamptz;
    v_rows bigint;
begin
    select j.partition_id, j.group_id, g.consumer_group
    into v_cursor
    from (select * from queen.jobs_leased_v1(p_worker) limit 1) as j
    join queen.log_groups g on g.id = j.group_id;
    if not found then
        return 0;
    end if;
    select *
    into v_locked
    from queen.log_cursors_lock_v1(array[v_cursor.partition_id], array[v_cursor.consumer_group]);
    perform from queen.jobs_lease_lock_v1(p_worker);
    v_now := clock_timestamp();
    if p_how = 'completed' then
        delete from queen.log_jobs j where j.worker_id = p_worker and j.leased_at is not null;
    else
        v_front := queen.jobs_front_v1(v_locked, v_cursor.group_id, v_now);
        update queen.log_jobs j
        set due_at = case when queen.job_is_first_delivery_v1(j) then v_front else v_now end,
            leased_at = null,
            attempts = j.attempts - 1,
            renews = null
        where j.worker_id = p_worker and j.leased_at is not null;
    end if;
    get diagnostics v_rows = row_count;
    if p_how = 'completed' then
        insert into queen.count_changes (group_id, messages) values (v_cursor.group_id, v_rows);
    end if;
    perform queen.job_cursor_settle_v1(
        v_cursor.partition_id, v_cursor.consumer_group, v_cursor.group_id,
        coalesce(v_front, v_now));
    return v_rows;
end
$$;
