-- job_renew_v2: log_renew_lease_v2 for the rows of a lease.
--
-- Returns:    as log_renew_lease_v2
-- Tables:     log_jobs (update), log_groups, queues (read)
-- Locks:      those of jobs_lease_lock_v1
create or replace function queen.job_renew_v2(
    p_worker text,
    p_seconds int,
    out renewed int,
    out expires_at timestamptz,
    out consumer_group text,
    out partition_ids bytea,
    out job_ids bytea
)
language plpgsql
as $$
declare
    v_cursor record;
begin
    renewed := 0;
    select j.partition_id, j.group_id, g.consumer_group
    into v_cursor
    from (select * from queen.jobs_leased_v1(p_worker) limit 1) as j
    join queen.log_groups g on g.id = j.group_id;
    if not found or not queen.scope_owns_v1(v_cursor.partition_id) then
        return;
    end if;
    perform from queen.jobs_lease_lock_v1(p_worker);
    with moved as (
        update queen.log_jobs j
        set due_at = greatest(j.due_at, clock_timestamp() + make_interval(secs => p_seconds)),
            renewed_at = clock_timestamp()
        where j.worker_id = p_worker
          and j.leased_at is not null
          and (j.due_at >= clock_timestamp()) is true
        returning j.due_at, j.partition_id, j."offset"
    )
    select count(*), min(m.due_at), v_cursor.consumer_group, uuid_send(v_cursor.partition_id),
           string_agg(
               uuid_send(queen.job_id_v1(m.partition_id, m."offset")), '' order by m."offset")
               filter (where queen.job_partition_is_v1(m.partition_id))
    into renewed, expires_at, consumer_group, partition_ids, job_ids
    from moved m;
end
$$;
