-- queue_for_group_v1: a queue's row with options_in_force_v1 laid over it, for a report.
--
-- Parameters: p_queue  as it was read after the last change of the group's options
create or replace function queen.queue_for_group_v1(p_queue queen.queues, p_group text)
returns queen.queues
language sql stable
as $$
    select jsonb_populate_record(p_queue, to_jsonb(queen.options_in_force_v1(p_queue, p_group)));
$$;
