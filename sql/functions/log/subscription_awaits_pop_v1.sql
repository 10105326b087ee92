-- subscription_awaits_pop_v1: whether labels or a seek have made a subscription, and no consumer
-- has used it yet.
create or replace function queen.subscription_awaits_pop_v1(
    p_subscription queen.consumer_groups_metadata
)
returns boolean
language sql immutable
as $$
    select p_subscription.by_labels is true or p_subscription.sought_from is not null;
$$;
