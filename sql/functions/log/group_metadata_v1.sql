-- group_metadata_v1: a group's subscription to a queue. The limit keeps a join from reading those
-- of other queues.
--
-- Tables:     consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.group_metadata_v1(p_queue_id uuid, p_group text)
returns setof queen.consumer_groups_metadata
language sql stable
as $$
    select m.*
    from queen.consumer_groups_metadata m
    where m.queue_id = p_queue_id and m.consumer_group = p_group
    limit 1;
$$;
