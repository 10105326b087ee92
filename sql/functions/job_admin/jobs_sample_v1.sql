-- jobs_sample_v1: a group's running jobs in one partition, and a sample of those that have failed
-- and are not dead.
--
-- Parameters: p_size  the most due rows that it reads, and the most that wait
-- Returns:    a row for each job that it has read, and one for the batch of an ordered cursor
--             running  how many jobs run from this offset on; outcome  retrying or dropped; NULL =
--                 it has not failed
--             is_cut   there may be more rows than were read
-- Algorithm:  the rows that are due first may all be postponed ones. So it also reads the jobs that
--             the group took last, which include those that job_outcomes_v1 counts.
-- Tables:     log_consumers, log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_sample_v1(
    p_group queen.log_groups, p_partition_id uuid, p_size int, p_now timestamptz
)
returns table (
    "offset" bigint,
    running bigint,
    attempts int,
    started_at timestamptz,
    expires_at timestamptz,
    outcome text,
    error text,
    failed_at timestamptz,
    is_cut boolean
)
language plpgsql stable
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_per_running constant int := 10; -- as in job_outcomes_v1
    v_cursor queen.log_consumers;
    v_error queen.nack_error;
begin
    -- 1. Return the live batch of an ordered cursor.
    select *
    into v_cursor
    from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as consumer
    where consumer.epoch >= p_group.id;
    if queen.lease_is_live_v1(v_cursor, p_now)
        and v_cursor.batch_end > v_cursor.committed
        and not queen.lease_is_retry_v1(v_cursor)
    then
        return query
        select v_cursor.batch_end - batch_size + 1, batch_size, v_cursor.attempt_count,
               v_cursor.lease_acquired_at, v_cursor.lease_expires_at,
               null as outcome,
               null as error,
               null::timestamptz as failed_at,
               false as is_cut
        from queen.delivery_size_v1(v_cursor, v_cursor.committed + 1) as batch_size;
    end if;

    -- 2. Return the failed message that the cursor remembers.
    v_error := queen.nack_error_v1(v_cursor.last_error, v_cursor.committed);
    if v_error.error is not null then
        return query
        select v_error."offset",
               0::bigint as running,
               0 as attempts,
               null::timestamptz as started_at,
               null::timestamptz as expires_at,
               'retrying' as outcome,
               v_error.error, v_error.at,
               false as is_cut;
    end if;
    if v_cursor.jobs_floor is null then
        return;
    end if;

    -- 3. Sample the rows: all running ones, the first due ones, the first that wait for a retry,
    -- and those of the jobs that the group took last.
    return query
    with leased as materialized (
        select job
        from queen.jobs_with_lease_v1(
            p_group.id, p_partition_id, greatest(v_cursor.jobs_floor, p_now)) as job
        where job.due_at >= p_now
    ), due as materialized (
        select job
        from queen.jobs_open_v1(p_group.id, p_partition_id, v_cursor.jobs_floor, p_now) as job
        limit p_size + 1
    ), waiting as materialized (
        select job
        from queen.jobs_open_v1(p_group.id, p_partition_id, p_now) as job
        where (job.leased_at is null) is true
        limit p_size + 1
    ), latest as (
        select job
        from queen.log_jobs job
        where job.group_id = p_group.id
          and job.partition_id = p_partition_id
          and job."offset" between v_cursor.committed + 1 - p_size
              - c_per_running * (select count(*) from leased) and v_cursor.committed
        order by job."offset"
    )
    select job."offset", (status.state = 'running')::int::bigint, job.attempts, job.leased_at,
           job.due_at,
           case
               when job.reason = 'dropped' then job.reason
               when job.due_at < 'infinity'
                   and job.failures + queen.job_expiries_v1(sampled.job, p_now) > 0
                   then 'retrying'
           end,
           coalesce(
               job.last_error,
               case
                   when job.failures = 0 and job.reason is null then 'The lease expired'
                   else ''
               end),
           case
               when status.state = 'ready' and job.leased_at is not null then job.due_at
               else coalesce(job.ended_at, job.leased_at)
           end,
           greatest((select count(*) from due), (select count(*) from waiting)) > p_size
    from (
             select *
             from leased
             union
             select *
             from due
             union
             select *
             from waiting
             union
             select *
             from latest
         ) as sampled,
         lateral (select (sampled.job).*) as job,
         queen.job_state_v1(sampled.job, p_now) as status (state);
end
$$;
