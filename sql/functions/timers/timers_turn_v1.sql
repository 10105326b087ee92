-- timers_turn_v1: the next queues that share a batch of timers with the queue whose timer is the oldest.
--
-- Parameters: p_below  where the last turn has ended; '' = it has reached the end. p_most  queues to look at
-- Returns:    queues  those of them with a due timer
-- Algorithm:  it walks backwards, because a queue's fired timers leave their index entries before its waiting ones.
--             The condition on visible_at admits the partial index log_timers_queue_due.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_turn_v1(inout p_below text, p_most int, p_from timestamptz, p_upto timestamptz, out queues text[])
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_oldest constant text := (select t.queue from queen.timers_due_v1(null, p_from, p_upto) as t limit 1);
begin
    queues := '{}';
    for i in 1 .. p_most loop
        if p_below = '' then
            select t.queue into p_below from queen.log_timers t where t.visible_at <= 'infinity'
            order by t.queue desc, t.visible_at desc limit 1;
        else
            select t.queue into p_below from queen.log_timers t where t.visible_at <= 'infinity' and t.queue < p_below collate "C"
            order by t.queue desc, t.visible_at desc limit 1;
        end if;
        exit when not found;
        if p_below <> c_oldest and exists (select from queen.timers_due_v1(p_below, p_from, p_upto)) then
            queues := queues || p_below;
        end if;
    end loop;
    p_below := coalesce(p_below, '');
end
$$;
