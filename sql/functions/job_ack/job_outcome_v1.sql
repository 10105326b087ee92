-- job_outcome_v1: what an ack does to a row of log_jobs.
--
-- Parameters: p_worker  the ack's lease id; '' = none, so the lease is not checked
-- Returns:    completed, dropped  the row goes, or is cancelled
--             postponed           it waits for its next delivery
--             dying               it stays as it is until job_dead_letters_v1 has filed it
--             repeat, ignored     nothing changes, because the lease's nack is stored already, or
--                 the row is cancelled
--             invalid, unresolved  the ack is refused for its lease id, or for its transaction id
create or replace function queen.job_outcome_v1(
    p_queue queen.queues,
    p_group text,
    p_job queen.log_jobs,
    p_worker text,
    p_hash bytea,
    p_status text,
    p_now timestamptz
)
returns text
language sql stable
as $$
    select case
        when not queen.job_has_hash_v1(p_job, p_hash) then 'unresolved'
        when p_worker = '' and p_job.leased_at is null and p_job.due_at = 'infinity'
            then case
                when p_job.attempts > 0 and p_job.worker_id is null
                    then 'invalid' -- it was cancelled while it ran
                else 'ignored'
            end
        when p_worker <> '' and not queen.job_is_held_v1(p_job, p_worker, p_now)
            then case
                when p_job.worker_id = p_worker
                    and p_job.leased_at is null
                    and p_status in ('failed', 'retry')
                    then 'repeat'
                else 'invalid'
            end
        when p_status = 'completed' then 'completed'
        when p_status = 'retry'
            or (p_status = 'failed'
                and p_job.failures < (queen.options_in_force_v1(p_queue, p_group)).retry_limit)
            then 'postponed'
        when p_status <> 'dlq' and not (p_queue.dead_letter_queue or p_queue.dlq_after_max_retries)
            then 'dropped'
        else 'dying'
    end;
$$;
