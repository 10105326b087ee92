-- job_records_add_v1: writes the last entry of each job whose ended row retention is about to
-- delete.
--
-- Parameters: p_from, p_upto  the offsets, inclusive. Their segments must still exist.
-- Algorithm:  the row is final only now, because a seek or a replay could have opened it again.
-- Tables:     job_attempts (insert), log_jobs, log_segments, queues (read)
-- Locks:      none
create or replace function queen.job_records_add_v1(
    p_group_id bigint, p_partition_id uuid, p_from bigint, p_upto bigint
)
returns void
language plpgsql
as $$
declare
    c_queue constant queen.queues := (select q from queen.log_queue_of_v1(p_partition_id) as q);
begin
    insert into queen.job_attempts (
        group_id, "offset", ended_at, attempts, failures, hash, outcome, error, created_at,
        copied_at, reason)
    select j.group_id, j."offset", j.ended_at, j.attempts, j.failures,
           queen.job_attempt_hash_v1(j.hash), 'ended', j.last_error, m.created_at, j.copied_at,
           j.reason
    from queen.log_jobs j
    cross join lateral (
        select coalesce(
            j.created_at,
            (
                select h.created_at from queen.log_head_v1(p_partition_id, j."offset") as h
            )) as created_at
        offset 0
    ) as m
    where c_queue.job_history
      and j.group_id = p_group_id
      and j.partition_id = p_partition_id
      and j."offset" between p_from and p_upto
      and (j.due_at = 'infinity' and j.ended_at is not null) is true
      and queen.job_record_is_kept_v1(
          c_queue, coalesce(j.copied_at, m.created_at), j.ended_at, clock_timestamp());
end
$$;
