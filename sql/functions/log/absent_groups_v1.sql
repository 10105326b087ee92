-- absent_groups_v1: the groups that labels or a seek have subscribed to a queue, and that have not
-- popped it yet (../subscriptions/README.md).
--
-- Returns:    sought_at  the group's last seek; NULL = there was none
-- Tables:     consumer_groups_metadata, log_groups (read)
-- Locks:      none
create or replace function queen.absent_groups_v1(p_queue_id uuid)
returns table (consumer_group text, sought_at timestamptz)
language sql stable
as $$
    select subscription.consumer_group,
           (
               select member.sought_at
               from queen.log_group_v1(p_queue_id, subscription.consumer_group) as member
           )
    from queen.consumer_groups_metadata subscription
    where subscription.queue_id = p_queue_id and queen.subscription_awaits_pop_v1(subscription);
$$;
