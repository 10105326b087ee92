-- job_age_limit_v1: the age at which a queue deletes a job in any state; NULL = none.
create or replace function queen.job_age_limit_v1(p_queue queen.queues)
returns interval
language sql immutable
as $$
    select make_interval(
        secs => least(
            nullif(p_queue.max_wait_time_seconds, 0),
            case when p_queue.retention_enabled then nullif(p_queue.retention_seconds, 0) end));
$$;
