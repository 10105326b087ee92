-- group_leases_v1: the cursors of a group that carry a pop's lease, live or expired. None without maxConcurrency.
--
-- Algorithm:  the cursors decide, so whatever ends a lease frees its place. The work list is read only until
--             group_usage is complete. A stream claim leases no message, and has no attempt_offset.
-- Tables:     log_groups, log_consumers, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.group_leases_v1(p_queue queen.queues, p_usage queen.group_usage, p_now timestamptz)
returns table (partition_id uuid, live boolean, expires_at timestamptz)
language sql stable
as $$
    select c.partition_id, queen.lease_is_live_v1(row(c.*), p_now), c.lease_expires_at
    from (select u.id from unnest(p_usage.leased) as u (id)
          union
          select l.partition_id from queen.log_groups g, queen.log_listed_v1(g.queue_id, g.id) as l
          where not queen.group_usage_is_complete_v1(p_queue, p_usage)
            and g.queue_id = p_usage.queue_id and g.consumer_group = p_usage.consumer_group) as k
    cross join lateral queen.log_cursor_v1(k.id, p_usage.consumer_group) as c
    where p_queue.max_concurrency > 0 and c.lease_expires_at is not null and c.attempt_offset is not null;
$$;
