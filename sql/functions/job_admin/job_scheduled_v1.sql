-- job_scheduled_v1: how many timers wait for a queue.
--
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.job_scheduled_v1(p_queue_id uuid)
returns bigint
language sql stable
as $$
    select count(*) from queen.log_timers t where t.queue = (select q.name from queen.queues q where q.id = p_queue_id) collate "C";
$$;
