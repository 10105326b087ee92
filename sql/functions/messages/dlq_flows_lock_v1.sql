-- dlq_flows_lock_v1: locks the strict jobs of some dead letters. A replay does so first, because a fire may hold such
-- a row while it waits for a partition or a cursor.
--
-- Returns:    whether there are any
-- Tables:     log_dlq, flow_jobs (read)
-- Locks:      flow_jobs FOR UPDATE ascending by queue and id, as pushes take them
create or replace function queen.dlq_flows_lock_v1(p_ids uuid[])
returns boolean
language plpgsql
as $$
declare
    c_jobs constant uuid[] := array(select f.message_id
                                    from unnest(p_ids) as u (id), queen.flow_job_of_letter_v1(u.id) as f
                                    where f.is_strict);
begin
    perform from queen.flow_jobs f where f.message_id = any (c_jobs)
    order by f.queue, coalesce(f.job_id, f.timer_key), f.message_id for update;
    return c_jobs <> '{}';
end
$$;
