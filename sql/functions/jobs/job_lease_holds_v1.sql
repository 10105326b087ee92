-- job_lease_holds_v1: whether a lease still holds a job that the caller may see. No claim gets that
-- job before the commit.
--
-- Tables:     log_jobs, log_groups, those of scope_owns_v1 (read)
-- Locks:      the lowest such row FOR UPDATE
create or replace function queen.job_lease_holds_v1(p_worker text)
returns boolean
language plpgsql
as $$
declare
    v_id uuid;
begin
    select j.partition_id
    into v_id
    from queen.log_jobs j
    where j.worker_id = p_worker
      and j.leased_at is not null
      and (j.due_at >= clock_timestamp()) is true
      and queen.job_partition_is_v1(j.partition_id)
      and (
          select true from queen.log_groups g where g.id = j.group_id
      ) -- the rows of a removed group wait for the keeper
    order by j."offset" + 0
    limit 1
    for update;
    return found and queen.scope_owns_v1(v_id);
end
$$;
