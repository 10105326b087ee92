-- job_attempt_add_v1: records the end of an attempt, if the queue has jobHistory or the attempt a result.
--
-- Parameters: p_job  its row before the change; p_result  '' = it was too large
-- Returns:    true
-- Algorithm:  a job may be postponed without end, so every twentieth attempt deletes the entries that are no longer shown.
--             A result in plain text is dropped where a payload would be refused (key_guard.h).
-- Tables:     job_attempts (insert, delete), system_state (read)
-- Locks:      the caller holds the row
create or replace function queen.job_attempt_add_v1(p_queue queen.queues, p_job queen.log_jobs, p_outcome text, p_error text default null,
                                                    p_result bytea default null)
returns boolean
language plpgsql
as $$
declare
    c_shown constant int := 20;
begin
    if not queen.job_partition_is_v1(p_job.partition_id) or (p_queue.job_history and p_job.leased_at is not null) is not true and p_result is null then
        return true;
    elsif p_queue.encryption_enabled and substr(p_result, 1, 1) <> '\x01' then
        p_result := case when queen.encryption_key_seen_v1() then '' else p_result end;
    end if;
    insert into queen.job_attempts (group_id, "offset", started_at, ended_at, attempts, failures, hash, outcome, error, payload)
    values (p_job.group_id, p_job."offset", p_job.leased_at, case when p_outcome = 'expired' then p_job.due_at else clock_timestamp() end,
            p_job.attempts, p_job.failures, queen.job_attempt_hash_v1(p_job.hash), p_outcome, left(p_error, 2000), p_result);
    if p_job.attempts % c_shown = 0 then
        delete from queen.job_attempts a
        where a.group_id = p_job.group_id and a."offset" = p_job."offset"
          and a.seq <= (select x.seq from queen.job_attempts_v1(p_job.group_id, p_job.partition_id, p_job."offset") as x offset c_shown limit 1);
    end if;
    return true;
end
$$;
