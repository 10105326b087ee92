-- label_subscriptions_of_v1: the subscriptions to labels that cover a queue.
--
-- Algorithm:  one look-up for each way to name its labels. The offset keeps a caller's order or
--             filter from choosing another index.
-- Tables:     label_subscriptions (read)
-- Locks:      none
create or replace function queen.label_subscriptions_of_v1(p_queue queen.queues)
returns setof queen.label_subscriptions
language sql stable
as $$
    select subscription.*
    from (
        select p_queue.namespace, ''
        union
        select '', p_queue.task
        union
        select p_queue.namespace, p_queue.task
    ) as labels (namespace, task)
    cross join lateral (
        select *
        from queen.label_subscriptions stored
        where stored.tenant = queen.name_tenant_v1(p_queue.name)
          and stored.namespace = labels.namespace
          and stored.task = labels.task
        offset 0
    ) as subscription
    where subscription.claim is null
      or queen.claim_covers_v1(
          subscription.claim, queen.claim_prefixes_v1(subscription.claim),
          queen.name_plain_v1(p_queue.name));
$$;
