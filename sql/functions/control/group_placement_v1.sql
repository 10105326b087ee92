-- group_placement_v1: what a change of a group's start time can still move.
--
-- Returns:    is_subscribed  the group is subscribed to one of the caller's queues, or to labels
--             is_placed      a pop or a seek has made its cursors on a queue, and they will stay
-- Tables:     queues, consumer_groups_metadata, log_groups, label_subscriptions (read)
-- Locks:      none
create or replace function queen.group_placement_v1(p_group text, out is_subscribed boolean,
                                                    out is_placed boolean)
language sql stable
as $$
    select count(*) > 0 or exists (select from queen.scope_label_subscriptions_v1(p_group)),
           count(coalesce(member.cursors_from, subscription.sought_from)) > 0
    from queen.scope_queue_ids_v1() as queue (id)
    cross join lateral queen.group_metadata_v1(queue.id, p_group) as subscription
    left join lateral queen.log_group_v1(queue.id, p_group) as member on true;
$$;
