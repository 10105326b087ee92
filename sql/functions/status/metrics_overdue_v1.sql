-- metrics_overdue_v1: what the keepers have yet to do: due timers and schedules, expired keys, and
-- the outbox.
--
-- Returns:    number  up to 10,000; seconds  since the first was due
-- Tables:     log_timers, schedules, kv, outbox (read)
-- Locks:      none
create or replace function queen.metrics_overdue_v1()
returns table (what text, number bigint, seconds numeric)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select 'timers', count(*), coalesce(extract(epoch from now() - min(t.visible_at)), 0)
    from (
        (
            select x.visible_at
            from queen.log_timers x
            where x.visible_at between (select (queen.timers_first_v1(now())).visible_at) and now()
            order by x.visible_at
            limit 10000
        )
        union all
        (
            select x.visible_at
            from queen.schedules x
            where x.visible_at between (select queen.schedules_first_v1(now())) and now()
            order by x.visible_at
            limit 10000
        )
        order by 1
        limit 10000
    ) as t
    union all
    select 'keys', count(*), coalesce(extract(epoch from now() - min(k.expires_at)), 0)
    from (
        select x.expires_at
        from queen.kv x
        where x.expires_at <= now() and not x.deleted
        order by x.expires_at
        limit 10000
    ) as k
    union all
    select 'outbox', count(*), queen.seconds_since_v1(min(o.pushed_at))
    from (
        select x.pushed_at
        from queen.outbox x
        where x.id >= (select queen.outbox_first_id_v1())
        order by x.id
        limit 10000
    ) as o;
$$;
