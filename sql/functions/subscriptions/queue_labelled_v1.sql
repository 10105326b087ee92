-- queue_labelled_v1: the trigger that gives a queue the groups that are subscribed to its labels.
--
-- Algorithm:  it runs at the commit, and reads the queue as it is then. A group that the queue
--             already has keeps its start. Of a group's subscriptions, the earliest start counts.
-- Tables:     queues, label_subscriptions (read), consumer_groups_metadata (insert),
--             those of log_consumers_seed_v1
-- Locks, in order: the advisory lock of label_lock_key_v1, shared; label_subscriptions KEY SHARE
--             SKIP LOCKED; those of log_consumers_seed_v1. The transaction holds the queue's row.
create or replace function queen.queue_labelled_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_ids uuid[];
    v_groups text[];
begin
    -- Wait for a subscription that is being made, so that the next statement sees it.
    perform pg_advisory_xact_lock_shared(queen.label_lock_key_v1(queen.name_tenant_v1(new.name)));

    with registered as (
        insert into queen.consumer_groups_metadata (
            queue_id, consumer_group, subscription_mode, subscription_timestamp, epoch, conflation,
            by_labels)
        select distinct on (subscription.consumer_group) queue.id,
                        subscription.consumer_group, subscription.subscription_mode,
                        subscription.subscription_timestamp, subscription.epoch, null, true
        from queen.queues queue
        cross join lateral queen.label_subscriptions_of_v1(queue) as subscription
        cross join lateral (
            select
            from queen.label_subscriptions kept
            where kept.key = subscription.key
            for key share skip locked
        ) as not_being_deleted
        where queue.id = new.id
          and (subscription.consumer_group = any (queue.filtered_groups)) is not true
        order by subscription.consumer_group, subscription.subscription_timestamp
        on conflict
        do nothing
        returning queue_id, consumer_group
    )
    select array_agg(queue_id), array_agg(consumer_group)
    into v_ids, v_groups
    from registered;

    if v_ids is not null then
        perform queen.log_consumers_seed_v1(v_ids, v_groups);
    end if;
    return null;
end
$$;

-- PostgreSQL cannot replace a constraint trigger, and dropping one would block the table's readers.
do $$
begin
    if not exists (select from pg_trigger
                   where tgrelid = 'queen.queues'::regclass and tgname = 'queue_relabelled') then
        create constraint trigger queue_created_with_labels after insert on queen.queues
        deferrable initially deferred for each row when (new.namespace <> '' or new.task <> '')
        execute function queen.queue_labelled_v1();

        create constraint trigger queue_relabelled after update on queen.queues
        deferrable initially deferred for each row
        when (new.namespace <> old.namespace or new.task <> old.task)
        execute function queen.queue_labelled_v1();
    end if;
end
$$;
