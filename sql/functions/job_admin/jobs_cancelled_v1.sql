-- jobs_cancelled_v1: the offsets of a group's cancelled rows in a partition, from one on, in order.
--
-- Algorithm:  the comparison of both columns selects the index of due times, so no open row is
--             read. The other condition on due_at admits that partial index.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_cancelled_v1(
    p_group_id bigint, p_partition_id uuid, p_from bigint
)
returns setof bigint
language sql stable
as $$
    select j."offset"
    from queen.log_jobs j
    where j.group_id = p_group_id
      and j.partition_id = p_partition_id
      and j.due_at <= 'infinity'
      and (j.due_at, j."offset") >= ('infinity', p_from)
      and j.reason is distinct from 'completed'
    order by j.due_at, j."offset";
$$;
