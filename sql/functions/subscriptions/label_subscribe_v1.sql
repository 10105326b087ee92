-- label_subscribe_v1: remembers that a group pops by these labels. The first pop sets its start.
--
-- The default group is not remembered (README.md).
-- Parameters: p_namespace, p_task  '' = any, but not both; the rest as log_subscription_v1
-- Returns:    whether the subscription is new. Queues that the caller has not seen may then have
--             got the labels without it, and the caller must read them again.
-- Raises:     55P03 if the lock is not free within a second, because new queues wait behind it
-- Tables:     label_subscriptions (insert)
-- Locks:      for a new subscription, the advisory lock of label_lock_key_v1
create or replace function queen.label_subscribe_v1(
    p_namespace text, p_task text, p_group text, p_sub_mode text, p_sub_from text
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set lock_timeout = '1s'
as $$
declare
    c_key constant bytea := queen.label_subscription_key_v1(p_namespace, p_task, p_group);
begin
    if p_group = '__QUEUE_MODE__'
        or exists (select from queen.label_subscriptions known where known.key = c_key)
    then
        return false;
    end if;

    -- Wait for the queues that are being committed without this subscription.
    perform pg_advisory_xact_lock(queen.label_lock_key_v1(queen.scope_tenant_v1()));
    perform queen.commit_durably_v1();

    insert into queen.label_subscriptions (
        key, tenant, namespace, task, consumer_group, claim, subscription_mode,
        subscription_timestamp, epoch)
    select c_key, queen.scope_tenant_v1(), p_namespace, p_task, p_group, queen.scope_queues_v1(),
           asked.mode,
           case when asked.mode = 'new' then clock_timestamp() else asked.moment end,
           case when asked.mode = 'new' then queen.log_epoch_begin_v1() end
    from queen.log_subscription_v1(p_group, p_sub_mode, p_sub_from) as asked
    on conflict
    do nothing;
    return true;
end
$$;
