-- tenant_delete_step_v2: deletes a part of a tenant's data. Call it, one transaction each, until it
-- deletes nothing.
--
-- Returns:    kind     outbox, queues, keys, traces, streams or ephemeral_queues
--             deleted  how many of that kind
-- Algorithm:  the outbox, timers and schedules go first, because they would create a queue again. A
--             step deletes one kind of data and at most one queue, so it keeps the lock order.
-- Tables:     outbox, log_timers, schedules, those of queue_delete_v2, kv, message_traces,
--             stream_queries, ephemeral queues, label_subscriptions, workers (delete), those of
--             flows_tenant_delete_v1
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
    delete from queen.outbox o
    where o.id in (
              select x.id
              from queen.outbox x
              where queen.name_tenant_v1(x.queue) = c_tenant
              order by x.id
              for update
          );
    get diagnostics deleted = row_count;
    if found then
        kind := 'outbox';
        return;
    end if;
    v_queue := coalesce(
        (
            select t.queue
            from queen.log_timers t
            where t.queue >= c_low and t.queue < c_high and queen.name_tenant_v1(t.queue) = c_tenant
            limit 1
        ),
        (
            select s.queue
            from queen.schedules s
            where s.queue >= c_low and s.queue < c_high and queen.name_tenant_v1(s.queue) = c_tenant
            limit 1
        ),
        (
            select q.name
            from queen.queues q
            where queen.name_tenant_v1(q.name) = c_tenant
            limit 1
        ));
    if v_queue is not null then
        -- with its timers, schedules, dead letters and stream state
        perform queen.queue_delete_v2(v_queue, null, null, null);
        kind := 'queues';
        deleted := 1;
        return;
    end if;
    kind := 'keys';
    delete from queen.kv k
    where (k.namespace, k.key) in (
              select x.namespace, x.key
              from queen.kv x
              where x.namespace >= c_low and x.namespace < c_high
              order by x.namespace, x.key
              limit 10000
              for update
          );
    if not found
    then -- the keys of flows count as keys too
        delete from queen.flow_jobs f
        where f.message_id in (
                  select x.message_id
                  from queen.flow_jobs x
                  where x.key >= c_low
                    and x.key < c_high
                    and queen.name_tenant_v1(x.key) = c_tenant
                    and x.watch is not null
                  limit 10000
              );
    end if;
    if not found then
        kind := 'traces';
        delete from queen.message_traces t where t.tenant = p_tenant;
    end if;
    if not found then
        kind := 'streams';
        delete from queen.stream_queries s where queen.name_tenant_v1(s.name) = c_tenant;
    end if;
    if not found then
        kind := 'ephemeral_queues';
        perform queen.ephemeral_delete_v2(e.name)
        from (
            select n.name
            from queen.ephemeral_names_v1() as n
            where queen.name_tenant_v1(n.name) = c_tenant
            limit 1
        ) as e;
    end if;
    get diagnostics deleted = row_count;
    if deleted = 0 then
        perform queen.flows_tenant_delete_v1(c_tenant);
        delete from queen.label_subscriptions s where s.tenant = c_tenant;
        delete from queen.workers w where w.tenant = c_tenant;
        delete from queen.defining_workers w where w.tenant = c_tenant;
        perform queen.await_standby_v1();
    end if;
end
$$;
