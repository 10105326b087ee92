-- job_cancel_kept_v1: how long reports show a cancelled job that is not in the log: as long as the
-- hash of a message is kept.
create or replace function queen.job_cancel_kept_v1(p_queue queen.queues)
returns interval
language sql immutable
as $$
    select make_interval(
        secs => greatest(p_queue.dedup_window_seconds, p_queue.completed_retention_seconds, 900));
$$;
