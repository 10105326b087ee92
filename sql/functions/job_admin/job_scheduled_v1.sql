-- job_scheduled_v1: how many timers wait for a queue, without its held jobs.
--
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.job_scheduled_v1(p_queue_id uuid)
returns bigint
language sql stable
set enable_sort = off set enable_incremental_sort = off
as $$
    select count(*)
    from queen.queues q, queen.timers_scheduled_v1(q.name) as t
    where q.id = p_queue_id;
$$;
