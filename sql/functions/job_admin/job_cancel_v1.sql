-- job_cancel_v1: cancels a group's ready and retrying jobs in one partition.
--
-- Parameters: p_group    of job_group_v1
--             p_offsets  distinct; p_state  only those in this state; NULL = in any
--             p_running  also the running jobs of a job cursor. They lose their lease id, or a nack
--                 would pass as a repeat.
-- Returns:    how many it has cancelled
-- Algorithm:  their rows become due at infinity. A job that a job cursor has not reached gets such
--             a row, and job_deal_v2 passes it. Of an ordered cursor, only the retries can be
--             cancelled.
-- Tables:     log_jobs (insert, update), log_work (insert), those of job_position_v1,
--             job_hash_at_v1, job_pausing_cancel_v1, job_cursor_settle_v1 and
--             job_letters_settle_v1
-- Locks, in order: the cursor FOR UPDATE, log_jobs ascending by offset. For group 0, the caller
--             holds the queue.
create or replace function queen.job_cancel_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_offsets bigint[],
    p_state text,
    p_running boolean default false
)
returns bigint
language plpgsql
as $$
declare
    c_tids constant tid[] := queen.job_rows_lock_v1(p_group, p_partition_id, p_offsets);
    c_states constant text[] := case
        when p_state is not null then array[p_state]
        when p_running and queen.job_cursor_is_v1(p_partition_id, p_group.consumer_group)
            then '{ready,retrying,running}'
        else '{ready,retrying}'
    end;
    v_tids tid[];
    v_at record;
    v_now timestamptz;
    v_pausing bigint;
    v_updated bigint;
    v_inserted bigint := 0;
begin
    if c_tids is null and p_group.id <> 0 then
        return 0;
    end if;
    v_now := clock_timestamp();
    v_at := queen.job_position_v1(p_group, p_partition_id, v_now);
    v_tids := array(
        select j.ctid
        from queen.log_jobs j
        where j.ctid = any (c_tids) and queen.job_state_v1(j, v_now) = any (c_states)
    );
    perform queen.job_attempt_add_v1(
        (select q from queen.queues q where q.id = p_group.queue_id),
        j,
        case when j.due_at < v_now then 'expired' else 'cancelled' end)
    from queen.log_jobs j
    where j.ctid = any (v_tids) and (j.leased_at is not null) is true;
    update queen.log_jobs j
    set due_at = 'infinity',
        leased_at = null,
        ended_at = v_now,
        renews = null,
        worker_id = case when queen.job_state_v1(j, v_now) <> 'running' then j.worker_id end
    where j.ctid = any (v_tids);
    get diagnostics v_updated = row_count;
    perform queen.retry_tallies_void_v1(p_group.id) where v_updated > 0;
    if p_state is distinct from 'retrying'
        and queen.job_cursor_is_v1(p_partition_id, p_group.consumer_group)
    then
        insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, hash)
        select p_group.id, p_partition_id, o, 'infinity', v_now,
               queen.job_hash_at_v1(p_partition_id, o)
        from unnest(p_offsets) as o
        where o between v_at.committed + 1 and v_at.last
        on conflict
        do nothing;
        get diagnostics v_inserted = row_count;
    end if;
    v_pausing := queen.job_pausing_v1(v_at.cursor, v_at.committed, v_now);
    if v_pausing = any (p_offsets) and 'retrying' = any (c_states) then
        perform queen.job_pausing_cancel_v1(
            p_group.id, v_at.cursor, v_at.committed, v_pausing, v_now);
        v_inserted := v_inserted + 1;
    end if;
    if p_group.id <> 0 and v_updated + v_inserted > 0 then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group.consumer_group, p_group.id, 'infinity', p_offsets[1]);
        perform queen.job_letters_settle_v1(p_group, p_partition_id, p_offsets)
        where queen.job_letters_are_rewound_v1();
    end if;
    if p_group.id = 0 and v_inserted > 0 then
        -- see jobs_cancelled_early_v1
        perform queen.log_work_add_v1(p_group.queue_id, 0, array[p_partition_id]);
    end if;
    return v_updated + v_inserted;
end
$$;
