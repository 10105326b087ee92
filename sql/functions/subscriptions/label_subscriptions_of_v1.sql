-- label_subscriptions_of_v1: the subscriptions to labels that cover a queue.
--
-- Tables:     label_subscriptions (read)
-- Locks:      none
create or replace function queen.label_subscriptions_of_v1(p_queue queen.queues)
returns setof queen.label_subscriptions
language sql stable
as $$
    select subscription.*
    from queen.label_subscriptions subscription
    where subscription.tenant = queen.name_tenant_v1(p_queue.name)
      and subscription.namespace = any (array['', p_queue.namespace])
      and subscription.task = any (array['', p_queue.task])
      and (subscription.claim is null
           or queen.claim_covers_v1(subscription.claim, queen.name_plain_v1(p_queue.name)));
$$;
