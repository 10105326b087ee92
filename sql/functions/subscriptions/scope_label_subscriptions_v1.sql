-- scope_label_subscriptions_v1: the keys of a group's subscriptions to labels that the caller may
-- change. A token with a queues claim has only those that were made with the same claim.
--
-- Tables:     label_subscriptions (read)
-- Locks:      none
create or replace function queen.scope_label_subscriptions_v1(p_group text)
returns table (key bytea)
language sql stable
as $$
    select subscription.key
    from queen.label_subscriptions subscription
    where subscription.tenant = queen.scope_tenant_v1()
      and subscription.consumer_group = p_group
      and (queen.scope_queues_v1() is null or subscription.claim = queen.scope_queues_v1());
$$;
