-- timers_turn_v2: the next queues that share a batch of timers with the queue whose timer is the
-- oldest.
--
-- Parameters: p_below   the queue at which the last turn has ended; turns go down the names, and
--                 then around
--             p_most    queues to return
-- Returns:    heads  the first timer of each, which is due at p_now
-- Algorithm:  its bookmark has a position for each queue with a timer that may fall due while the
--             bookmark lasts.
--             With too many queues it has none, and each turn looks at the next p_most queues in
--             the index.
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_turn_v2(
    inout p_below text, p_most int, p_now timestamptz, out heads queen.timer_position[]
)
language plpgsql stable
as $$
declare
    c_bookmark constant record := queen.bookmark_v1('timer_queues');
    c_upto constant timestamptz := p_now + queen.bookmark_lifetime_v1();
    -- Not the caller's: what the bookmark keeps must hold in the snapshot of this call.
    c_oldest constant queen.timer_position := coalesce(
        queen.timers_first_v1(p_now), queen.timer_position_v1(p_now));
    c_most_kept constant int := 250;
    v_keeps boolean := c_bookmark.place is not null;
    v_queues text[]; -- from the index
    v_head queen.timer_position;
    v_kept queen.timer_position[] := '{}';
begin
    if c_bookmark.began_at is null then
        v_queues := queen.timers_queues_v1('', c_most_kept + 1);
        v_keeps := cardinality(v_queues) <= c_most_kept;
    end if;
    if not v_keeps then
        v_queues := queen.timers_queues_v1(p_below, p_most);
    end if;
    heads := '{}';
    for v_head in
        select h.*
        from (
            select distinct on (k.queue) k.*
            from (
                select c_oldest.visible_at, c_oldest.updated_at, c_oldest.message_id,
                       q collate "C" as queue
                from unnest(v_queues) as q
                union all
                select *
                from unnest(c_bookmark.place::queen.timer_position[])
                union all
                select *
                from queen.timers_unseen_v1('timer_queues', c_upto)
                where c_bookmark.place is not null
            ) as k
            order by k.queue, k.visible_at, k.updated_at, k.message_id
        ) as h
        order by h.queue >= p_below, h.queue desc
    loop
        if cardinality(heads) < p_most
            and v_head.visible_at <= p_now
            and v_head.queue <> c_oldest.queue
        then
            v_head := queen.timers_next_v1(v_head.queue, greatest(v_head, c_oldest), c_upto);
            continue when v_head is null;
            if v_head.visible_at <= p_now then
                heads := heads || v_head;
                p_below := v_head.queue;
            end if;
        end if;
        v_kept := array_append(v_kept, v_head);
    end loop;
    if not v_keeps then
        p_below := coalesce(v_queues[p_most], '');
    end if;
    perform queen.bookmark_set_v1(
        'timer_queues',
        case when v_keeps and cardinality(v_kept) <= c_most_kept then v_kept::text end);
end
$$;
