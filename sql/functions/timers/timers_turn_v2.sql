-- timers_turn_v2: the next queues that share a batch of timers with the queue whose timer is the oldest.
--
-- Parameters: p_below   the queue at which the last turn has ended; turns go down the names, and then around
--             p_most    queues to return
--             p_oldest  of timers_first_v1
-- Returns:    heads  the first timer of each, which is due at p_now
-- Algorithm:  its bookmark has a position for each queue with a timer that may fall due while the bookmark lasts.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_turn_v2(inout p_below text, p_most int, p_oldest queen.timer_position,
                                                p_now timestamptz, out heads queen.timer_position[])
language plpgsql stable
as $$
declare
    c_bookmark constant record := queen.bookmark_v1('timer_queues');
    c_upto constant timestamptz := p_now + queen.bookmark_lifetime_v1();
    v_head queen.timer_position;
    v_kept queen.timer_position[] := '{}';
begin
    heads := '{}';
    for v_head in
        select h.*
        from (select distinct on (k.queue) k.*
              from (select * from queen.timers_heads_v1(c_upto) where c_bookmark.place is null
                    union all
                    select * from unnest(c_bookmark.place::queen.timer_position[])
                    union all
                    select * from queen.timers_unseen_v1('timer_queues', c_upto)
                    where c_bookmark.place is not null) as k
              order by k.queue, k.visible_at, k.updated_at, k.message_id) as h
        order by h.queue >= p_below, h.queue desc
    loop
        if cardinality(heads) < p_most and v_head.visible_at <= p_now and v_head.queue <> p_oldest.queue then
            v_head := queen.timers_next_v1(v_head.queue, v_head, c_upto);
            continue when v_head is null;
            if v_head.visible_at <= p_now then
                heads := heads || v_head;
                p_below := v_head.queue;
            end if;
        end if;
        v_kept := array_append(v_kept, v_head);
    end loop;
    perform queen.bookmark_set_v1('timer_queues', v_kept::text);
end
$$;
