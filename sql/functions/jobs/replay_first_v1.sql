-- replay_first_v1: the replay whose turn it is, if an ordered cursor's next row is a replay.
--
-- Parameters: p_floor  the cursor's jobs_floor
-- Returns:    all NULL if rows are served by due time alone: in a job cursor, under retryMode
--             "later", or if the row that is due first is no replay
--             due_at        no row of the cursor is delivered before this time
--             paused_until  the same, while it waits for a retry
-- Algorithm:  the other replays keep their due times, so a nack writes one row however many wait.
-- Tables:     queues, log_partitions, log_groups, log_jobs (read)
-- Locks:      none
create or replace function queen.replay_first_v1(
    p_partition_id uuid,
    p_group text,
    p_floor timestamptz,
    out "offset" bigint,
    out due_at timestamptz,
    out paused_until timestamptz
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
#variable_conflict use_column
declare
    v_group_id bigint;
begin
    if queen.job_cursor_is_v1(p_partition_id, p_group) then
        return;
    end if;
    select queen.log_group_id_v1(owner.id, p_group)
    into v_group_id
    from queen.log_queue_of_v1(p_partition_id) as owner
    where (queen.options_in_force_v1(row(owner.*), p_group)).retry_mode is distinct from 'later';
    if v_group_id is null
        or (
            select job.copied_at
            from queen.jobs_open_v1(v_group_id, p_partition_id, p_floor) as job
            limit 1
        ) is null
    then
        return;
    end if;
    -- "is true" keeps the planner from the indexes of due times and of copies.
    select job."offset", job.due_at,
           case when job.leased_at is null and job.due_at > clock_timestamp() then job.due_at end
    into "offset", due_at, paused_until
    from queen.log_jobs job
    where job.group_id = v_group_id
      and job.partition_id = p_partition_id
      and (job.copied_at is not null and job.due_at < 'infinity') is true
    order by job."offset"
    limit 1;
end
$$;
