-- group_restart_v1: the moment from which a removed group receives messages, once its consumer pops
-- as it first did.
--
-- Parameters: p_subscription  NULL = it has none, and is taken to want everything
--             p_metadata      the subscription is removed too
create or replace function queen.group_restart_v1(
    p_subscription queen.consumer_groups_metadata, p_metadata boolean
)
returns timestamptz
language sql stable
as $$
    select case
        when p_metadata and p_subscription.subscription_mode = 'new' then 'infinity'
        when p_metadata and p_subscription.subscription_mode = 'all' then 'epoch'
        else coalesce(p_subscription.subscription_timestamp, 'epoch')
    end;
$$;
