-- log_subscription_start_v1: the time and epoch from which a subscription wants messages, for
-- log_offset_at_v1.
create or replace function queen.log_subscription_start_v1(
    p_subscription queen.consumer_groups_metadata
)
returns table (moment timestamptz, epoch bigint)
language sql immutable
as $$
    select case when s.epoch is null then p_subscription.subscription_timestamp else 'infinity' end,
           s.epoch
    from (
        select case
            when p_subscription.subscription_mode = 'new' then p_subscription.epoch
        end as epoch
    ) as s;
$$;
