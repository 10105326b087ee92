-- job_run_v1: makes a group's retrying jobs in one partition due, now or at p_at.
--
-- Returns:    how many there were
-- Tables:     log_jobs, log_consumers (update), those of job_position_v1 and job_cursor_settle_v1
-- Locks:      those of job_rows_lock_v1
create or replace function queen.job_run_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offsets bigint[], p_at timestamptz default null
)
returns bigint
language plpgsql
as $$
declare
    c_tids constant tid[] := queen.job_rows_lock_v1(p_group, p_partition_id, p_offsets);
    v_now timestamptz;
    v_at record;
    v_rows bigint;
begin
    if c_tids is null then
        return 0;
    end if;
    v_now := clock_timestamp();
    p_at := greatest(p_at, v_now - interval '1 microsecond');
    update queen.log_jobs j
    set due_at = p_at
    where j.ctid = any (c_tids) and queen.job_state_v1(j, v_now) = 'retrying';
    get diagnostics v_rows = row_count;
    if v_rows > 0 then
        perform queen.retry_tallies_void_v1(p_group.id);
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group.consumer_group, p_group.id, p_at);
    end if;
    v_at := queen.job_position_v1(p_group, p_partition_id, v_now);
    if queen.job_pausing_v1(v_at.cursor, v_at.committed, v_now) = any (p_offsets) then
        update queen.log_consumers consumer
        set released_at = p_at,
            last_change = nextval('queen.log_cursor_changes'),
            shelved = queen.log_unshelve_v1(row(consumer.*))
        where consumer.partition_id = p_partition_id
          and consumer.consumer_group = p_group.consumer_group
          and consumer.generation = (v_at.cursor).generation;
        v_rows := v_rows + 1;
    end if;
    return v_rows;
end
$$;
