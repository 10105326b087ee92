-- group_is_placed_v1: whether a pop or a seek has made a group's cursors on one of the caller's
-- queues. A change of its start time does not move those.
--
-- Tables:     queues, consumer_groups_metadata, log_groups (read)
-- Locks:      none
create or replace function queen.group_is_placed_v1(p_group text)
returns boolean
language sql stable
as $$
    select exists (
        select
        from queen.scope_queue_ids_v1() as queue (id),
             queen.group_metadata_v1(queue.id, p_group) as subscription,
             queen.log_group_v1(queue.id, p_group) as member
        where member.cursors_from is not null or subscription.sought_from is not null
    );
$$;
