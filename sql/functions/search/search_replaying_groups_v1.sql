-- search_replaying_groups_v1: the groups of a queue that have a replay with a segment of its own.
--
-- Returns:    one row. `groups_read` counts all the queue's groups.
-- Tables:     log_groups, log_jobs (read)
-- Locks:      none
create or replace function queen.search_replaying_groups_v1(p_queue_id uuid)
returns table (ids bigint[], groups_read bigint)
language sql stable
as $$
    select coalesce(array_agg(g.id) filter (where j.copied_at is not null), '{}'), count(*)
    from queen.log_groups g
    left join lateral (
        select x.copied_at
        from queen.log_jobs x
        where x.group_id = g.id and x.copied_at is not null
        order by x.copied_at desc
        limit 1
    ) as j on true
    where g.queue_id = p_queue_id;
$$;
