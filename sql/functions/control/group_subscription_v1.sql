-- group_subscription_v1: changes the moment from which a group wants messages, on all its queues.
--
-- Parameters: p_group
--             p_timestamp  text as the client sent it; what does not parse is refused with SQLSTATE 22007
-- Returns:    the answer of POST /api/v1/consumer-groups/:group/subscription, as text
-- Algorithm:  no cursor moves: the moment places the cursors that are made from now on for partitions
--             that exist (log_consumers_seed_v1), so those of a group that was deleted without its
--             subscription, and those of a queue that gets the group's labels.
-- Tables:     label_subscriptions, consumer_groups_metadata (update)
-- Locks, in order: its label_subscriptions FOR NO KEY UPDATE ascending by key;
--             its consumer_groups_metadata rows FOR UPDATE ascending by queue_id
create or replace function queen.group_subscription_v1(p_group text, p_timestamp text)
returns text
language plpgsql
as $$
declare
    v_moment constant timestamptz := queen.time_parameter_v1('subscriptionTimestamp', p_timestamp);
    v_queues constant uuid[] := array(select q.id from queen.queues q where queen.scope_has_v1(q.name));
    v_rows bigint;
begin
    update queen.label_subscriptions subscription
    set subscription_timestamp = v_moment, epoch = null
    where subscription.key in (
        select held.key from queen.label_subscriptions held
        where held.key in (select * from queen.scope_label_subscriptions_v1(p_group))
        order by held.key for no key update);
    perform 1 from queen.consumer_groups_metadata m where m.consumer_group = p_group and m.queue_id = any (v_queues)
    order by m.queue_id for update;
    update queen.consumer_groups_metadata m set subscription_timestamp = v_moment, epoch = null, sought_from = null,
        by_labels = nullif(queen.subscription_awaits_pop_v1(m), false) -- it stays absent
    where m.consumer_group = p_group and m.queue_id = any (v_queues);
    get diagnostics v_rows = row_count;
    return json_build_object('success', true, 'consumerGroup', p_group, 'newTimestamp', p_timestamp,
                             'rowsUpdated', v_rows)::text;
end
$$;
