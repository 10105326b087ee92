-- lease_worker_v1: the key of the group's worker whose last heartbeat has named a lease; no row if
-- there is none.
--
-- Tables:     worker_leases, worker_queues, queues (read)
-- Locks:      none
create or replace function queen.lease_worker_v1(p_group queen.log_groups, p_lease text)
returns table (key bytea)
language sql stable
as $$
    select l.worker
    from queen.worker_leases l,
         lateral (
             select
             from queen.worker_queues q
             where q.queue = (select x.name from queen.queues x where x.id = p_group.queue_id)
               and q.consumer_group = p_group.consumer_group
               and q.worker = l.worker
             limit 1
         ) as named
    where l.lease = p_lease
    limit 1;
$$;
