-- tenants_list_v1: every tenant that has data, and how much. Tenants are not registered anywhere.
-- Schedules count as timers, and held jobs as messages.
--
-- Tables:     queues, kv, log_timers, schedules, message_traces, stream_queries, ephemeral queues
--             (read in full), those of queue_load_v1
create or replace function queen.tenants_list_v1()
returns table (
    tenant text,
    queues bigint,
    messages bigint,
    keys bigint,
    timers bigint,
    traces bigint,
    streams bigint
)
language sql stable
as $$
    with owned (tenant, kind, messages) as (
        select queen.name_tenant_v1(q.name), 'queue',
               (select l.total from queen.queue_load_v1(array[q.id]) as l)
        from queen.queues q
        where q.filter_of is null
        union all
        select queen.name_tenant_v1(e.name), 'queue', 0
        from queen.ephemeral_names_v1() as e
        union all
        select coalesce(substring(k.namespace from '^(.*)/'), queen.tenant_default_v1()), 'key', 0
        from queen.kv k
        where not k.deleted
        union all
        select queen.name_tenant_v1(t.queue),
               case when not queen.timer_is_held_v1(t.visible_at, t.deliver_at) then 'timer' end,
               queen.timer_is_held_v1(t.visible_at, t.deliver_at)::int
        from queen.log_timers t
        union all
        select queen.name_tenant_v1(s.queue), 'timer', 0
        from queen.schedules s
        union all
        select t.tenant::text, 'trace', 0
        from queen.message_traces t
        union all
        select queen.name_tenant_v1(s.name), 'stream', 0
        from queen.stream_queries s
    )
    select o.tenant,
           count(*) filter (where o.kind = 'queue'),
           coalesce(sum(o.messages), 0)::bigint, count(*) filter (where o.kind = 'key'),
           count(*) filter (where o.kind = 'timer'),
           count(*) filter (where o.kind = 'trace'),
           count(*) filter (where o.kind = 'stream')
    from owned o
    group by o.tenant
    order by o.tenant;
$$;
