-- group_follows_labels_v1: whether a group is subscribed to the labels of a queue.
--
-- Tables:     queues, label_subscriptions (read)
-- Locks:      none
create or replace function queen.group_follows_labels_v1(p_group text, p_queue text)
returns boolean
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select exists (
        select
        from queen.queues queue, queen.label_subscriptions_of_v1(queue) as subscription
        where queue.name = p_queue and subscription.consumer_group = p_group
    );
$$;
