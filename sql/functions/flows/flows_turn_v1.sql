-- flows_turn_v1: takes about one batch of due wake-ups off the agenda.
--
-- Returns:    NULL if none is due
-- Algorithm:  the queues that have waited longest share the batch. A queue with more than its share
--             also gets its newest wake-ups, so that a backlog does not hold up the queue's other
--             keys.
-- Tables:     flow_agenda (delete), flow_queues (update)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flows_turn_v1(p_now timestamptz)
returns queen.flow_agenda[]
language plpgsql
as $$
declare
    c_batch constant int := 80;
    c_newest constant int := 20;
    c_most_queues constant int := 20;
    c_queues constant queen.flow_queues[] := array(
        select row(q.*)::queen.flow_queues
        from queen.flow_queues_v1() as q
        where q.due_at <= p_now
        order by q.served_at
        limit c_most_queues
    );
    v_queue queen.flow_queues;
    v_next record;
    v_tids tid[] := '{}';
    v_taken int;
    v_wakeups queen.flow_agenda[];
begin
    if c_queues = '{}' then
        return null;
    end if;
    foreach v_queue in array c_queues loop
        v_taken := 0;
        -- A loop fetches rows as it needs them, so it stops soon after the last one that is due.
        for v_next in
            select *
            from queen.flow_agenda_v1(v_queue)
            limit c_batch / cardinality(c_queues) + 1
        loop
            exit when v_next.due_at > p_now or v_taken = c_batch / cardinality(c_queues);
            v_tids := v_tids || v_next.tid;
            v_taken := v_taken + 1;
            v_next.due_at := null;
        end loop;
        if v_next.due_at <= p_now then
            v_tids := v_tids
                || array(
                    select a.ctid
                    from queen.flow_agenda a
                    where a.queue = v_queue.queue
                      and a.due_at > greatest(v_next.due_at, v_queue.served_at)
                      and a.due_at <= p_now
                    order by a.due_at desc
                    limit c_newest / cardinality(c_queues)
                );
        end if;
        update queen.flow_queues q
        set written_at = clock_timestamp(),
            served_at = p_now,
            due_at = v_next.due_at,
            id = v_next.id
        where q.queue = v_queue.queue and q.written_at = v_queue.written_at;
    end loop;
    with taken as (
        delete from queen.flow_agenda a
        where a.ctid = any (v_tids)
        returning a as wakeup
    )
    select array_agg(t.wakeup)
    into v_wakeups
    from taken t;
    return v_wakeups;
end
$$;
