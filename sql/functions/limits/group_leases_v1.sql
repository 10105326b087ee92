-- group_leases_v1: the cursors and jobs of a group that carry a pop's lease, live or expired. None
-- without maxConcurrency.
--
-- Algorithm:  the cursors decide, so whatever ends a lease frees its place. The work list is read
--             only until group_usage is complete. A stream claim leases no message, and has no
--             attempt_offset.
-- Tables:     log_groups, log_consumers, log_jobs, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.group_leases_v1(
    p_queue queen.queues, p_usage queen.group_usage, p_now timestamptz
)
returns table (partition_id uuid, live boolean, expires_at timestamptz)
language sql stable
as $$
    select c.partition_id, queen.lease_is_live_v1(row(c.*), p_now), c.lease_expires_at
    from (
        select u.id
        from unnest(p_usage.leased) as u (id)
        union
        select l.partition_id
        from queen.log_groups g, queen.log_listed_v1(g.queue_id, g.id) as l
        where not queen.group_usage_is_complete_v1(p_queue, p_usage)
          and g.queue_id = p_usage.queue_id
          and g.consumer_group = p_usage.consumer_group
    ) as k
    cross join lateral queen.log_cursor_v1(k.id, p_usage.consumer_group) as c
    where (queen.options_in_force_v1(p_queue, p_usage.consumer_group)).max_concurrency > 0
      and c.lease_expires_at is not null
      and c.attempt_offset is not null
    union all
    select k.id, j.due_at >= p_now, j.due_at
    from (
        select u.id
        from unnest(p_usage.leased) as u (id)
        where queen.job_partition_is_v1(u.id)
        union
        select queen.job_id_v1(x.partition_id, x."offset")
        from queen.log_groups g
        cross join lateral queen.log_catalog_named_v1(
            g.queue_id, queen.job_partition_name_v1()) as p
        join queen.log_jobs x
            on x.group_id = g.id and x.partition_id = p.id and (x.leased_at is not null) is true
        where not queen.group_usage_is_complete_v1(p_queue, p_usage)
          and queen.job_cursor_is_v1(p.id, g.consumer_group)
          and g.queue_id = p_usage.queue_id
          and g.consumer_group = p_usage.consumer_group
    ) as k
    cross join lateral queen.job_named_v1(k.id, p_usage.consumer_group) as j
    where (queen.options_in_force_v1(p_queue, p_usage.consumer_group)).max_concurrency > 0
      and j.leased_at is not null;
$$;
