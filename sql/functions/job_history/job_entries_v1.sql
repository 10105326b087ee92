-- job_entries_v1: the entries of one job, newest first.
--
-- Tables:     job_attempts (read)
-- Locks:      none
create or replace function queen.job_entries_v1(
    p_group_id bigint, p_partition_id uuid, p_offset bigint
)
returns setof queen.job_attempts
language sql stable
as $$
    select a.*
    from queen.job_attempts a
    where a.group_id = p_group_id
      and a."offset" = p_offset
      and queen.job_partition_is_v1(p_partition_id)
    order by a.seq desc;
$$;
