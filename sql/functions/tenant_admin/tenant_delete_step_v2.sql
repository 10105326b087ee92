-- tenant_delete_step_v2: deletes a part of a tenant's data. Call it, one transaction each, until it
-- deletes nothing.
--
-- Returns:    kind     outbox, queues, keys, traces, streams or ephemeral_queues
--             deleted  how many of that kind
-- Algorithm:  the outbox, timers and schedules go first, because they would create a queue again. A
--             step deletes one kind of data and at most one queue, so it keeps the lock order.
-- Tables:     outbox, log_timers, schedules, those of queue_delete_v2, kv, message_traces,
--             stream_queries, ephemeral queues, label_subscriptions, workers, dropped_partitions,
--             lease_holders (delete), those of flows_tenant_delete_v1 and feed_delete_v1
-- Locks:      the rows of that one kind
create or replace function queen.tenant_delete_step_v2(
    p_tenant uuid, out kind text, out deleted bigint
)
language plpgsql
as $$
declare
    c_tenant constant text := p_tenant::text;
    c_low constant text := c_tenant || '/';
    c_high constant text := c_tenant || '0'; -- the byte after the slash
    v_queue text;
begin
    if c_tenant = queen.tenant_default_v1() then
        raise exception 'the default tenant cannot be deleted' using errcode = '22023';
    end if;

    -- 1. Delete the tenant's rows of the outbox.
    delete from queen.outbox
    where outbox.id in (
        select owned.id
        from queen.outbox as owned
        where queen.name_tenant_v1(owned.queue) = c_tenant
        order by owned.id
        for update
    );
    get diagnostics deleted = row_count;
    if found then
        kind := 'outbox';
        return;
    end if;

    -- 2. Otherwise delete one queue, by preference one that a timer or a schedule names.
    v_queue := coalesce(
        (
            select log_timers.queue
            from queen.log_timers
            where log_timers.queue >= c_low
              and log_timers.queue < c_high
              and queen.name_tenant_v1(log_timers.queue) = c_tenant
            limit 1
        ),
        (
            select schedules.queue
            from queen.schedules
            where schedules.queue >= c_low
              and schedules.queue < c_high
              and queen.name_tenant_v1(schedules.queue) = c_tenant
            limit 1
        ),
        (
            select queues.name
            from queen.queues
            where queen.name_tenant_v1(queues.name) = c_tenant and queues.filter_of is null
            limit 1
        ));
    if v_queue is not null then
        -- with its timers, schedules, dead letters and stream state
        perform queen.queue_delete_v2(
            v_queue, p_subject => null, p_address => null, p_request_id => null, p_force => true);
        kind := 'queues';
        deleted := 1;
        return;
    end if;

    -- 3. Otherwise delete from the first of these kinds that has rows: keys, traces, stream queries
    --    and ephemeral queues.
    kind := 'keys';
    delete from queen.kv
    where (kv.namespace, kv.key) in (
        select owned.namespace, owned.key
        from queen.kv as owned
        where owned.namespace >= c_low and owned.namespace < c_high
        order by owned.namespace, owned.key
        limit 10000
        for update
    );
    if not found then
        -- The keys of flows count as keys too.
        delete from queen.flow_jobs
        where flow_jobs.message_id in (
            select owned.message_id
            from queen.flow_jobs as owned
            where owned.key >= c_low
              and owned.key < c_high
              and queen.name_tenant_v1(owned.key) = c_tenant
              and owned.watch is not null
            limit 10000
        );
    end if;
    if not found then
        kind := 'traces';
        delete from queen.message_traces where message_traces.tenant = p_tenant;
    end if;
    if not found then
        kind := 'streams';
        delete from queen.stream_queries where queen.name_tenant_v1(stream_queries.name) = c_tenant;
    end if;
    if not found then
        kind := 'ephemeral_queues';
        perform queen.ephemeral_delete_v2(owned.name)
        from (
            select ephemeral.name
            from queen.ephemeral_names_v1() as ephemeral
            where queen.name_tenant_v1(ephemeral.name) = c_tenant
            limit 1
        ) as owned;
    end if;
    get diagnostics deleted = row_count;

    -- 4. The last call deletes what is not counted, and waits for the standby.
    if deleted = 0 then
        perform queen.flows_tenant_delete_v1(c_tenant);
        perform queen.feed_delete_v1(p_tenant);
        delete from queen.label_subscriptions where label_subscriptions.tenant = c_tenant;
        delete from queen.workers where workers.tenant = c_tenant;
        delete from queen.lease_holders where lease_holders.tenant = c_tenant;
        delete from queen.defining_workers where defining_workers.tenant = c_tenant;
        delete from queen.dropped_partitions where dropped_partitions.tenant = p_tenant;
        perform queen.await_standby_v1();
    end if;
end
$$;
