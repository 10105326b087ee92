-- job_retries_by_cause_v1: how many of a group's retrying jobs have a cause.
--
-- Algorithm:  equal errors are counted before their cause is computed, which costs more.
-- Tables:     log_jobs, those of log_listed_v1 and log_cursor_v1 (read)
-- Locks:      none
create or replace function queen.job_retries_by_cause_v1(
    p_group queen.log_groups, p_cause text, p_now timestamptz
)
returns bigint
language sql stable
as $$
    with retries (error) as (
        select queen.job_retry_error_v1(job, null, null)
        from queen.log_jobs job
        where job.group_id = nullif(p_group.id, 0) and queen.job_state_v1(job, p_now) = 'retrying'
        union all
        select queen.job_retry_error_v1(
            null, consumer.last_error,
            queen.job_pausing_v1(consumer, consumer.committed, p_now))
        from (
                 select distinct listed.partition_id
                 from queen.log_listed_v1(p_group.queue_id, p_group.id) as listed
             ) as busy,
             queen.log_cursor_v1(busy.partition_id, p_group.consumer_group) as consumer
    ), errors as materialized (
        select retries.error, count(*) as jobs
        from retries
        where retries.error is not null
        group by 1
    )
    select coalesce(sum(errors.jobs), 0)::bigint
    from errors
    where queen.dlq_cause_v1(errors.error) = p_cause;
$$;
