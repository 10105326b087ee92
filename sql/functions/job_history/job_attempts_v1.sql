-- job_attempts_v1: the entries of one job that are attempts, newest first.
--
-- Tables:     job_attempts (read)
-- Locks:      none
create or replace function queen.job_attempts_v1(
    p_group_id bigint, p_partition_id uuid, p_offset bigint
)
returns setof queen.job_attempts
language sql stable
as $$
    select a.*
    from queen.job_entries_v1(p_group_id, p_partition_id, p_offset) as a
    where a.outcome <> 'ended'
    order by a.seq desc;
$$;
