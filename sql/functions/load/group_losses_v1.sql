-- group_losses_v1: the groups of a queue that have had messages expire unread.
--
-- Returns:    messages  since the group was created; lost_at  when the last of them was deleted
-- Tables:     group_losses, log_groups (read)
-- Locks:      none
create or replace function queen.group_losses_v1(p_queue_id uuid)
returns table (consumer_group text, messages bigint, lost_at timestamptz)
language sql stable
as $$
    select reader.consumer_group, loss.messages, loss.lost_at
    from queen.group_losses loss
    cross join lateral (
        select named.consumer_group
        from queen.log_groups named
        where named.id = loss.group_id
        limit 1
    ) as reader
    where loss.queue_id = p_queue_id and loss.messages > 0;
$$;
