-- job_timer_v1: the timer at a job's place.
--
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.job_timer_v1(p_queue_id uuid, p_id uuid, p_number bigint)
returns setof queen.log_timers
language sql stable
as $$
    select t.* from queen.log_timers t
    where t.queue = (select q.name from queen.queues q where q.id = p_queue_id) collate "C"
      and t.deliver_at = queen.job_time_v1(p_number) and t.message_id = p_id
    limit 1;
$$;
