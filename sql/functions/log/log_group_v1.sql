-- log_group_v1: a group's row in a queue. The limit keeps a join from starting with that group of
-- every queue.
--
-- Tables:     log_groups (read)
-- Locks:      none
create or replace function queen.log_group_v1(p_queue_id uuid, p_group text)
returns setof queen.log_groups
language sql stable
as $$
    select g.*
    from queen.log_groups g
    where g.queue_id = p_queue_id and g.consumer_group = p_group
    limit 1;
$$;
