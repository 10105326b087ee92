-- timers_heads_v1: the first timer of each queue, if it is due up to a time.
--
-- Algorithm:  the condition with infinity admits the partial index log_timers_queue_due.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_heads_v1(p_upto timestamptz)
returns setof queen.timer_position
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    v_head queen.timer_position := queen.timer_position_v1('-infinity');
begin
    loop
        select t.visible_at, t.updated_at, t.message_id, t.queue into v_head from queen.log_timers t
        where t.queue > v_head.queue and t.visible_at <= 'infinity'
        order by t.queue, t.visible_at, t.updated_at, t.message_id limit 1;
        exit when not found;
        if v_head.visible_at <= p_upto then
            return next v_head;
        end if;
    end loop;
end
$$;
