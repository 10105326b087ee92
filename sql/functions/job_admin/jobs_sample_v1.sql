-- jobs_sample_v1: a group's running jobs in one partition, and a sample of those that have failed
-- and are not dead.
--
-- Parameters: p_size  the most due rows that it reads, and the most that wait
-- Returns:    a row for each job that it has read, and one for the batch of an ordered cursor
--             running  how many jobs run from this offset on; outcome  retrying or dropped; NULL =
--             it has not failed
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
    select *
    into v_cursor
    from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c
    where c.epoch >= p_group.id;
    if queen.lease_is_live_v1(v_cursor, p_now)
        and v_cursor.batch_end > v_cursor.committed
        and not queen.lease_is_retry_v1(v_cursor)
    then
        return query
        select v_cursor.batch_end - n + 1, n, v_cursor.attempt_count, v_cursor.lease_acquired_at,
               v_cursor.lease_expires_at, null, null, null::timestamptz, false
        from queen.delivery_size_v1(v_cursor, v_cursor.committed + 1) as n;
    end if;
    v_error := queen.nack_error_v1(v_cursor.last_error, v_cursor.committed);
    if v_error.error is not null then
        return query
        select v_error."offset", 0::bigint, 0, null::timestamptz, null::timestamptz, 'retrying',
               v_error.error, v_error.at, false;
    end if;
    if v_cursor.jobs_floor is null then
        return;
    end if;

    return query
    with leased as materialized (
        select j
        from queen.jobs_with_lease_v1(
            p_group.id, p_partition_id, greatest(v_cursor.jobs_floor, p_now)) as j
        where j.due_at >= p_now
    ), due as materialized (
        select j
        from queen.jobs_open_v1(p_group.id, p_partition_id, v_cursor.jobs_floor, p_now) as j
        limit p_size + 1
    ), waiting as materialized (
        select j
        from queen.jobs_open_v1(p_group.id, p_partition_id, p_now) as j
        where (j.leased_at is null) is true
        limit p_size + 1
    ), latest as (
        select j
        from queen.log_jobs j
        where j.group_id = p_group.id
          and j.partition_id = p_partition_id
          and j."offset" between v_cursor.committed + 1 - p_size
              - c_per_running * (select count(*) from leased) and v_cursor.committed
        order by j."offset"
    )
    select j."offset", (s.state = 'running')::int::bigint, j.attempts, j.leased_at, j.due_at,
           case
               when j.reason = 'dropped' then j.reason
               when j.due_at < 'infinity' and j.failures + queen.job_expiries_v1(r.j, p_now) > 0
                   then 'retrying'
           end,
           coalesce(
               j.last_error,
               case when j.failures = 0 and j.reason is null then 'The lease expired' else '' end),
           case
               when s.state = 'ready' and j.leased_at is not null then j.due_at
               else coalesce(j.ended_at, j.leased_at)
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
         ) as r,
         lateral (select (r.j).*) as j,
         queen.job_state_v1(r.j, p_now) as s (state);
end
$$;
