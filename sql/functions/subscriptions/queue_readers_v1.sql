-- queue_readers_v1: the groups that somebody has used on a queue.
--
-- A group that came with the queue's labels is left out until its first pop, so that it does not
-- keep a new queue from getting its first options.
-- Tables:     log_groups, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.queue_readers_v1(p_queue_id uuid)
returns setof queen.log_groups
language sql stable
as $$
    select reader.*
    from queen.log_groups reader
    left join lateral queen.group_metadata_v1(p_queue_id, reader.consumer_group) as subscription
        on subscription.by_labels
    where reader.queue_id = p_queue_id and subscription.queue_id is null;
$$;
