-- queue_group_options_v1: the groups of a queue that have options of their own.
--
-- Returns:    own_options as of group_own_options_v1
-- Tables:     group_options (read)
-- Locks:      none
create or replace function queen.queue_group_options_v1(p_queue queen.queues)
returns table (consumer_group text, own_options json)
language sql stable
as $$
    select own.consumer_group, queen.group_own_options_v1(own.overrides)
    from queen.group_options as own
    where p_queue.has_group_options and own.queue_id = p_queue.id;
$$;
