-- queue_rank_v1: the priority of a queue that is in effect.
create or replace function queen.queue_rank_v1(p_queue queen.queues)
returns int
language sql stable
as $$
    select case
        when queen.queue_enforces_v1(p_queue.enforce, 'priority') then p_queue.priority
        else 0
    end;
$$;
