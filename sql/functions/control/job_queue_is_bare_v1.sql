-- job_queue_is_bare_v1: whether a job has created this job queue, and nobody has configured or read
-- it since.
-- To a task, such a queue counts as missing, so that its first use still sets its options.
--
-- Tables:     those of queue_readers_v1 (read)
-- Locks:      none
create or replace function queen.job_queue_is_bare_v1(p_queue queen.queues)
returns boolean
language plpgsql stable
as $$
begin
    if p_queue.unconfigured and p_queue.lease_scope = 'message' then
        return not exists (select from queen.queue_readers_v1(p_queue.id));
    end if;
    return false;
end
$$;
