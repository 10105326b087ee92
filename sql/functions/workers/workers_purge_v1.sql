-- workers_purge_v1: forgets workers that are gone, and the polls of deleted groups.
--
-- Algorithm:  reports read all workers of a queue, so a tenant keeps only its newest 100 lost ones.
--             Older ones stay while their leases may be live, which would otherwise pass for those
--             of a busy client.
-- Tables:     workers, worker_queues, worker_leases, defining_workers, list_polls (delete),
--             queues, log_groups (read)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.workers_purge_v1()
returns void
language sql
as $$
    delete from queen.workers w
    where w.key = any (array(
                  select x.key
                  from queen.workers x
                  where x.seen_at < now()
                            - case x.state
                                when 'stopped' then interval '5 minutes'
                                else interval '1 day'
                            end
                    or x.key in (
                        select l.key
                        from (
                            select o.key, o.seen_at,
                                   row_number()
                                       over (partition by o.tenant order by o.seen_at desc) as place
                            from queen.workers o
                            where o.state <> 'stopped' and o.seen_at < now() - interval '2 minutes'
                        ) as l
                        where l.place > 100
                          and not exists (
                              select
                              from queen.worker_queues n
                              join queen.queues q on q.name = n.queue
                              where n.worker = l.key
                                and l.seen_at
                                    + make_interval(
                                        mins => 1,
                                        secs => queen.lease_seconds_v1(q, n.consumer_group, 0))
                                    > now()
                          )
                    )
                  for update skip locked
              ));
    delete from queen.defining_workers d
    where d.key = any (array(
                  select x.key
                  from queen.defining_workers x
                  where x.sent_at < now() - interval '2 minutes'
                    and not exists (select from queen.workers w where w.key = x.key)
                  for update skip locked
              ));
    delete from queen.list_polls p
    where p.ctid = any (array(
                  select x.ctid
                  from queen.list_polls x
                  where not exists (
                            select
                            from queen.log_groups g
                            where g.queue_id = x.queue_id and g.consumer_group = x.consumer_group
                        )
                  for update skip locked
              ));
$$;
