-- flow_agenda_v1: a queue's wake-ups, in their order.
--
-- Tables:     flow_agenda (read)
-- Locks:      none
create or replace function queen.flow_agenda_v1(
    p_queue queen.flow_queues, p_upto timestamptz default 'infinity'
)
returns table (tid tid, due_at timestamptz, id uuid, key text)
language sql stable
as $$
    select a.ctid, a.due_at, a.id, a.key
    from queen.flow_agenda a
    where a.queue = p_queue.queue
      and a.due_at <= p_upto
      and (a.due_at, a.id) >= (p_queue.due_at,
                               coalesce(p_queue.id, '00000000-0000-0000-0000-000000000000'))
    order by a.due_at, a.id;
$$;
