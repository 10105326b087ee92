-- timers_queues_v1: the queues that have timers, going down the names.
--
-- Parameters: p_below  exclusive; '' = from the last
-- Algorithm:  it walks backwards, because a queue's fired timers leave their index entries before
--             its waiting ones.
--             The condition on visible_at admits the partial index log_timers_queue_due.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_queues_v1(p_below text, p_most int, out queues text[])
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
begin
    queues := '{}';
    for i in 1 .. p_most loop
        if p_below = '' then
            select t.queue
            into p_below
            from queen.log_timers t
            where t.visible_at <= 'infinity'
            order by t.queue desc, t.visible_at desc
            limit 1;
        else
            select t.queue
            into p_below
            from queen.log_timers t
            where t.visible_at <= 'infinity' and t.queue < p_below collate "C"
            order by t.queue desc, t.visible_at desc
            limit 1;
        end if;
        exit when not found;
        queues := queues || p_below;
    end loop;
end
$$;
