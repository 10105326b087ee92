-- flow_jobs_lock_v1: waits for the rows of some jobs, in the order in which pushes take their
-- timers.
--
-- Tables:     flow_jobs (read)
-- Locks:      flow_jobs FOR UPDATE ascending by queue and id
create or replace function queen.flow_jobs_lock_v1(p_message_ids uuid[])
returns void
language plpgsql strict
as $$
begin
    perform
    from queen.flow_jobs f
    where f.message_id = any (p_message_ids)
    order by f.queue, coalesce(f.job_id, f.timer_key), f.message_id
    for update;
end
$$;
