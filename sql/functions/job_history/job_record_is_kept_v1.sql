-- job_record_is_kept_v1: whether a queue still shows the end of a job whose message is gone. Never
-- NULL.
--
-- Parameters: p_aged_from  its push, or the copy of a replay; NULL = unknown, so it goes with its
--                 message
create or replace function queen.job_record_is_kept_v1(
    p_queue queen.queues, p_aged_from timestamptz, p_ended_at timestamptz, p_now timestamptz
)
returns boolean
language sql stable
as $$
    select p_aged_from is not null
    and (p_ended_at <= p_queue.jobs_cleared_at
         or p_aged_from < p_now - queen.job_age_limit_v1(p_queue)
         or p_queue.retention_enabled
         and p_ended_at < p_now
             - make_interval(secs => nullif(p_queue.completed_retention_seconds, 0))) is not true;
$$;
