-- job_wait_ms_v1: the milliseconds until a job cursor's next row is due; 0 = one is due now.
--
-- Parameters: p_floor  as of jobs_open_v1; p_skip  so many due rows are being leased
-- Algorithm:  like job_claimable_at_v1, it looks one second ahead. The caller must turn off sorts.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_wait_ms_v1(
    p_group_id bigint, p_partition_id uuid, p_floor timestamptz, p_now timestamptz, p_skip int
)
returns table (ms int)
language sql stable
as $$
    select coalesce(
        (
            select greatest(ceil(1000 * date_part('epoch', j.due_at - p_now)), 0)::int
            from queen.jobs_open_v1(
                p_group_id, p_partition_id, p_floor, p_now + interval '1 second') as j
            offset p_skip
            limit 1
        ),
        1000);
$$;
