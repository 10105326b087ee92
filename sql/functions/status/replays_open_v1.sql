-- replays_open_v1: how many replays each queue has open, over all groups. The figure `consumed`
-- does not move when one of them ends.
--
-- Tables:     log_groups, log_jobs (read)
-- Locks:      none
create or replace function queen.replays_open_v1()
returns table (queue_id uuid, replays bigint)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select g.queue_id, sum(r.replays)::bigint
    from (
        select j.group_id, count(*) filter (where j.due_at < 'infinity') as replays
        from queen.log_jobs j
        where j.copied_at is not null
        group by j.group_id
    ) as r
    join queen.log_groups g on g.id = r.group_id
    group by g.queue_id;
$$;
