-- job_worker_v1: {"holder": name, "worker": {id, host, pid}} for a running job. It has no worker
-- unless a heartbeat has named its lease.
--
-- Tables:     log_jobs, log_consumers, workers, those of lease_holder_v1 and lease_worker_v1 (read)
-- Locks:      none
create or replace function queen.job_worker_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offset bigint
)
returns json
language plpgsql stable
as $$
declare
    c_lease constant text := coalesce(
        (select j.worker_id from queen.job_row_v1(p_group.id, p_partition_id, p_offset) as j),
        (select c.worker_id from queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c));
begin
    return queen.json_extend_v1(
        json_build_object('holder', queen.lease_holder_v1(c_lease)),
        (
            select json_build_object(
                'worker', json_build_object('id', w.id, 'host', w.host, 'pid', w.pid))
            from queen.workers w
            where w.key = (select l.key from queen.lease_worker_v1(p_group, c_lease) as l)
        ));
end
$$;
