-- dlq_flows_lock_v1: locks the rows in flows of some dead letters' jobs. A replay does so first,
-- because a fire may hold such a row while it waits for a partition or a cursor. Without the lock,
-- the replay could skip its row and complete unnoticed.
--
-- Returns:    whether any of them is in a flow
-- Tables:     log_dlq, flow_jobs (read)
-- Locks:      those of flow_jobs_lock_v1
create or replace function queen.dlq_flows_lock_v1(p_ids uuid[])
returns boolean
language plpgsql
as $$
declare
    v_jobs uuid[];
begin
    select array_agg(f.message_id)
    into v_jobs
    from unnest(p_ids) as u (id), queen.flow_job_of_letter_v1(u.id) as f;
    perform queen.flow_jobs_lock_v1(v_jobs);
    return v_jobs is not null;
end
$$;
