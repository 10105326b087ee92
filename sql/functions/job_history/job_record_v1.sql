-- job_record_v1: a job's last entry, if that tells how the job ended and is still kept.
--
-- It decides the state only of a job that has no message, row or dead letter (README.md).
-- Tables:     job_attempts (read)
-- Locks:      none
create or replace function queen.job_record_v1(
    p_queue queen.queues, p_group_id bigint, p_partition_id uuid, p_offset bigint, p_now timestamptz
)
returns setof queen.job_attempts
language sql stable
as $$
    select a.*
    from (
        select *
        from queen.job_entries_v1(p_group_id, p_partition_id, p_offset)
        limit 1
    ) as a
    where a.outcome in ('completed', 'ended')
      and queen.job_record_is_kept_v1(
          p_queue, coalesce(a.copied_at, a.created_at), a.ended_at, p_now);
$$;
