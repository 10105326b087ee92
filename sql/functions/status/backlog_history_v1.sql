-- backlog_history_v1: the summed backlog of some queues, at the last measurement of each minute.
--
-- Parameters: p_since  the first minute; queue_metrics_rollup_v1 keeps a little over an hour
-- Returns:    a row for each minute that was measured
-- Algorithm:  takes the latest measurement and subtracts the changes of all later minutes.
-- Tables:     queue_usage, backlog_minutes, backlog_changes (read)
-- Locks:      none
create or replace function queen.backlog_history_v1(p_queue_ids uuid[], p_since timestamptz)
returns table (minute timestamptz, pending numeric, processing numeric)
language sql stable
as $$
    with latest as (
        select coalesce(sum(u.pending), 0) as pending, coalesce(sum(u.processing), 0) as processing
        from queen.queue_usage u
        where u.queue_id = any (p_queue_ids)
    ), changes as (
        select c.minute, sum(c.pending) as pending, sum(c.processing) as processing
        from unnest(p_queue_ids) as q (id)
        cross join lateral (
            select *
            from queen.backlog_changes x -- a range that only the primary key can serve
            where (x.queue_id, x.minute) > (q.id, p_since) and x.queue_id <= q.id
            offset 0
        ) as c
        group by c.minute
    )
    select m.minute,
           l.pending - coalesce(sum(c.pending) over later, 0),
           l.processing - coalesce(sum(c.processing) over later, 0)
    from queen.backlog_minutes m
    left join changes c on c.minute = m.minute
    cross join latest l
    where m.minute >= p_since
    window later as (order by m.minute desc rows between unbounded preceding and 1 preceding);
$$;
