-- flows_wake_v1: puts wake-ups on the agenda. Nothing else may, because their queues' floors must
-- fall with them.
--
-- Parameters: p_wakeups  NULL = none
-- Tables:     flow_agenda (insert), flow_queues (insert, delete)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flows_wake_v1(p_wakeups queen.flow_agenda[])
returns void
language plpgsql strict
as $$
begin
    with added as (
        insert into queen.flow_agenda
        select *
        from unnest(p_wakeups)
        on conflict
        do nothing
        returning queue, due_at
    ), lowered as materialized (
        select a.queue, a.due_at, q.tid, q.served_at
        from (select x.queue, min(x.due_at) as due_at from added x group by x.queue) as a
        left join lateral (
            select x.ctid as tid, x.*
            from queen.flow_queues x
            where x.queue = a.queue
            order by x.written_at desc
            limit 1
        ) as q on true
        where (q.due_at < a.due_at or (q.due_at = a.due_at and q.id is null)) is not true
    ), replaced as (
        delete from queen.flow_queues q where q.ctid = any (array(select l.tid from lowered l))
    )
    insert into queen.flow_queues (queue, written_at, served_at, due_at)
    select l.queue, clock_timestamp(), coalesce(l.served_at, '-infinity'), l.due_at
    from lowered l;
end
$$;
