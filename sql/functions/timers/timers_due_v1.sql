-- timers_due_v1: the timers of a span of time, in the order in which they fire.
--
-- Parameters: p_queue  NULL = of all queues
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_due_v1(p_queue text, p_from timestamptz, p_upto timestamptz)
returns table (place tid, queue text, partition text, rank bigint)
language sql stable
as $$
    select t.*, row_number() over (rows unbounded preceding)
    from ((select x.ctid, x.queue, x.partition from queen.log_timers x
           where p_queue is null and x.visible_at between p_from and p_upto
           order by x.visible_at, x.updated_at, x.message_id)
          union all
          (select x.ctid, x.queue, x.partition from queen.log_timers x
           where x.queue = any (array[p_queue collate "C"]) and x.visible_at between p_from and p_upto
           order by x.queue, x.visible_at, x.updated_at, x.message_id)) as t;
$$;
