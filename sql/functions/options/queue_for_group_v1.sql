-- queue_for_group_v1: a queue's row with the options that are in force for one of its groups.
--
-- Every rule about a group reads its options from this row. PostgreSQL inlines the call, so a queue
-- in which no group has options costs no look-up.
create or replace function queen.queue_for_group_v1(p_queue queen.queues, p_group text)
returns queen.queues
language sql stable
as $$
    select case
        when p_queue.has_group_options then queen.queue_overridden_v1(p_queue, p_group)
        else p_queue
    end;
$$;
