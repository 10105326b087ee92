-- dlq_flows_lock_v1: locks the rows in flows of some dead letters' jobs. A replay does so first,
-- because a fire may hold such a row while it waits for a partition or a cursor. Without the lock,
-- the replay could skip its row and complete unnoticed.
--
-- Returns:    whether any of them is strict
-- Tables:     log_dlq, flow_jobs (read)
-- Locks:      those of flow_jobs_lock_v1
create or replace function queen.dlq_flows_lock_v1(p_ids uuid[])
returns boolean
language plpgsql
as $$
declare
    v_jobs uuid[];
    v_has_strict boolean;
begin
    select array_agg(f.message_id), bool_or(f.is_strict) is true
    into v_jobs, v_has_strict
    from unnest(p_ids) as u (id), queen.flow_job_of_letter_v1(u.id) as f;
    perform queen.flow_jobs_lock_v1(v_jobs);
    return v_has_strict;
end
$$;
