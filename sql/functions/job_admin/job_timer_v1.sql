-- job_timer_v1: the timer at a job's place. The order keeps a plan for an empty table from choosing
-- the primary key.
--
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.job_timer_v1(p_queue_id uuid, p_id uuid, p_number bigint)
returns setof queen.log_timers
language sql stable
as $$
    select t.*
    from (
        select x.*
        from queen.log_timers x
        where x.queue = (select q.name from queen.queues q where q.id = p_queue_id) collate "C"
          and x.deliver_at = queen.job_time_v1(p_number)
          and x.message_id >= p_id
        order by x.message_id
        limit 1
    ) as t
    where t.message_id = p_id;
$$;
