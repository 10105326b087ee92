-- job_timer_places_v1: the next timers of a queue, by their own time.
--
-- Parameters: p_state  scheduled or held; the others as of job_places_v1
-- Tables:     queues, log_timers (read)
-- Locks:      none
create or replace function queen.job_timer_places_v1(
    p_queue_id uuid, p_state text, p_id uuid, p_number bigint, p_limit int, p_partition text
)
returns table (id uuid, due timestamptz)
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_queue constant text := (select q.name from queen.queues q where q.id = p_queue_id);
    c_at constant timestamptz := coalesce(queen.job_time_v1(p_number), '-infinity');
    c_id constant uuid := coalesce(p_id, '00000000-0000-0000-0000-000000000000');
begin
    if p_state = 'held' then
        return query
        select t.message_id, t.deliver_at
        from queen.timers_held_v1(c_queue, p_limit, p_after_at => c_at, p_after_id => c_id) as t
        where p_partition in ('', 'Default');
    elsif queen.timers_are_sparse_v1(c_queue) then
        return query
        select t.message_id, t.deliver_at
        from queen.timers_scheduled_v1(c_queue) as t
        where (t.deliver_at, t.message_id) > (c_at, c_id) and p_partition in ('', t.partition)
        order by t.deliver_at, t.message_id
        limit p_limit;
    else
        return query
        select t.message_id, t.deliver_at
        from queen.log_timers t
        where t.queue = c_queue
          and t.deliver_at <= 'infinity'
          and (t.deliver_at, t.message_id) > (c_at, c_id)
          and p_partition in ('', t.partition)
          and not queen.timer_is_held_v1(t.visible_at, t.deliver_at)
        order by t.deliver_at, t.message_id
        limit p_limit;
    end if;
end
$$;
